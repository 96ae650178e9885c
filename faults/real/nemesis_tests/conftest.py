import subprocess

import pytest

from ordeal import paths


@pytest.fixture(scope="session")
def binary():
    program = str(paths.binary("ordeal-nemesis"))
    doctor = subprocess.run([program, "--doctor"], capture_output=True, text=True)
    if doctor.returncode == 3:
        pytest.skip(f"this machine cannot create network namespaces: {doctor.stdout}")
    return program
