"""Loads the clock library into programs with the C libraries of common container images."""

import platform
import shutil
import struct
import subprocess
import time

import pytest

from ordeal import paths

DAY_S = 86400
# A deadline that is not converted is a day away, so the program would not end.
PROGRAM = r"""
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>

static struct timespec soon(clockid_t clock) {
  struct timespec at;
  clock_gettime(clock, &at);
  at.tv_sec += 1;
  at.tv_nsec = 0;
  return at;
}

static int condition_times_out(clockid_t clock) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_condattr_t attributes;
  pthread_cond_t condition;
  struct timespec at = soon(clock), now;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, clock);
  pthread_cond_init(&condition, &attributes);
  pthread_mutex_lock(&mutex);
  const int result = pthread_cond_timedwait(&condition, &mutex, &at);
  clock_gettime(clock, &now);
  return result == ETIMEDOUT && now.tv_sec >= at.tv_sec;
}

int main(void) {
  sem_t semaphore;
  struct timespec at = soon(CLOCK_REALTIME);
  sem_init(&semaphore, 0, 0);
  printf("%ld\n", (long)time(0));
  return !(sem_timedwait(&semaphore, &at) == -1 && condition_times_out(CLOCK_REALTIME) && condition_times_out(CLOCK_MONOTONIC));
}
"""


def compiler(c_library, directory):
    if c_library != "glibc 2.17":
        return ["musl-gcc" if c_library == "musl" else "gcc"]
    if not shutil.which("micromamba") or platform.machine() != "x86_64":
        pytest.skip("the old glibc comes from conda-forge, for x86-64")
    subprocess.run(["micromamba", "create", "-qy", "-p", directory / "old", "-c", "conda-forge", "sysroot_linux-64=2.17"], check=True)
    root = directory / "old" / "x86_64-conda-linux-gnu" / "sysroot"
    loader = f"-Wl,--dynamic-linker={root}/lib64/ld-linux-x86-64.so.2,--disable-new-dtags,-rpath={root}/lib64"
    return ["cc", f"--sysroot={root}", f"-B{root}/usr/lib64", f"-L{root}/usr/lib64", loader]


@pytest.mark.parametrize(
    "c_library", ["glibc", pytest.param("musl", marks=pytest.mark.long), pytest.param("glibc 2.17", marks=pytest.mark.long)]
)
def test_the_wall_clock_is_shifted_and_timeouts_still_end(c_library, tmp_path):
    command = compiler(c_library, tmp_path)
    if not shutil.which(command[0]):
        pytest.skip(f"{command[0]} is not installed")
    subprocess.run([*command, "-pthread", "-o", tmp_path / "program", "-x", "c", "-"], input=PROGRAM, text=True, check=True)
    shifted, unchanged = (0, DAY_S * 10**9, 0, 0, 1), (0, 0, 0, 0, 1)  # see faults/real/clocks/clock_page.h
    (tmp_path / "clock").write_bytes(struct.pack("21q", 1, *(shifted + unchanged) * 2).ljust(256, b"\0"))
    variables = {"LD_PRELOAD": f"{paths.binary(paths.CLOCK_LIBRARY)}:libdl.so.2", "ORDEAL_CLOCK": str(tmp_path / "clock")}
    before = int(time.time())
    done = subprocess.run([tmp_path / "program"], env=variables, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0 and int(done.stdout) >= before + DAY_S, done
