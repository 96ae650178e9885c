"""Certificates and passwords, in a private directory: generated for a cluster that Ordeal starts, or read from --client-config."""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import weakref
from collections.abc import Collection, Mapping
from pathlib import Path

from ordeal import paths
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.kafka.security import LOGIN_MODULES, ClientSecurity, jaas_entry

PROTOCOLS = ("plaintext", "ssl", "sasl_plaintext", "sasl_ssl")
VARIABLE = "ORDEAL_CLIENT_SECURITY"  # names the directory to the clients of ordeal-workload
LISTENERS = ("CLIENT", "REPLICATION", "CONTROLLER")
JAVA, LIBRDKAFKA = "java.properties", "librdkafka.properties"
ONLY_IN_LIBRDKAFKA = re.compile(r"^\s*(sasl\.(username|password|mechanisms)|ssl\.(ca|certificate|key)\.(location|pem))\s*=", re.MULTILINE)
USED_KEYS = re.compile(
    r"security\.protocol|sasl\.(mechanism|jaas\.config)|ssl\.(key\.password|(key|trust)store\..*|endpoint\.identification\.algorithm)"
)


def properties_text(settings: Mapping[str, object]) -> str:
    """Returns the text of a Java properties file. Java reads it as Latin-1, so other characters are escaped where they can be."""
    escapes = str.maketrans({"\\": "\\\\", "\n": "\\n", "\r": "\\r"})
    text = "".join(f"{key}={str(value).translate(escapes)}\n" for key, value in settings.items())
    return re.sub("[\x80-\ud7ff\ue000-\uffff]|(?<==) | $", lambda found: f"\\u{ord(found[0]):04x}", text, flags=re.MULTILINE)


class Credentials:
    """Without a `directory`, a temporary one is made, which is removed with this object."""

    def __init__(self, directory: Path | None = None) -> None:
        self.directory = directory or Path(tempfile.mkdtemp(prefix="ordeal-credentials-"))
        if not directory:
            weakref.finalize(self, shutil.rmtree, self.directory, ignore_errors=True)
        self.directory.mkdir(mode=0o700, exist_ok=True)
        self._publish(ClientSecurity())

    @property
    def environment(self) -> dict[str, str]:
        return {VARIABLE: str(self.directory)}

    def _write(self, name: str, text: str) -> str:
        with open(self.directory / name, "w", encoding="utf-8", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(text)
        return str(self.directory / name)

    def _publish(self, client: ClientSecurity) -> None:
        if re.search(r"[\r\n\0]", client.user + client.password):
            raise usage("a user name or password cannot contain a line break or a null character")
        self.client = client
        self._write(JAVA, properties_text(client.java()))
        self._write(LIBRDKAFKA, "".join(f"{key}={value}\n" for key, value in client.librdkafka().items()))

    def generate(self, listeners: Collection[str], tls_hosts: Collection[str], users: Mapping[str, str]) -> dict[str, str]:
        """Returns the broker settings that secure the listeners. They refer to the secrets without containing them.

        TLS is off without `tls_hosts`. Clients and nodes log in as the first user, or with their certificates if there is none.
        """
        user, password = next(iter(users.items()), ("", ""))
        authorities, identity = (str(self.directory / name) if tls_hosts else "" for name in ("ca.pem", "client.pem"))
        self._publish(
            ClientSecurity(bool(tls_hosts), authorities, "" if users else identity, True, "PLAIN" if users else "", user, password)
        )
        settings = {
            "listener.security.protocol.map": ",".join(f"{name}:{self.client.protocol}" for name in listeners),
            "super.users": f"User:{user}" if users else "User:CN=broker;User:CN=client",
        }
        if tls_hosts:
            _run("ordeal-broker", "--make-certificates", str(self.directory), *dict.fromkeys(tls_hosts))
            settings |= ClientSecurity(True, authorities, str(self.directory / "broker.pem")).java()
            settings |= {} if users else {"ssl.client.auth": "required"}
            del settings["security.protocol"]
        return settings | (self._sasl_settings(users, listeners) if users else {})

    def _sasl_settings(self, users: Mapping[str, str], listeners: Collection[str]) -> dict[str, str]:
        options = {"username": self.client.user, "password": self.client.password} | {f"user_{name}": users[name] for name in users}
        file = self._write("jaas.properties", properties_text({name: jaas_entry(name, options) for name in LOGIN_MODULES}))
        each = {f"{name.lower()}.sasl.jaas.config": f"${{file:{file}:{name}}}" for name in LOGIN_MODULES}
        each["sasl.enabled.mechanisms"] = ",".join(LOGIN_MODULES)
        return {f"listener.name.{listener.lower()}.{key}": value for listener in listeners for key, value in each.items()} | {
            "config.providers": "file",
            "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "sasl.mechanism.controller.protocol": "PLAIN",
        }

    def read_client_config(self, file: str) -> list[str]:
        """Reads the security settings of a Java or librdkafka client, and returns its other keys."""
        try:
            text = Path(file).read_text(encoding="utf-8-sig", errors="replace")
        except OSError as error:
            raise usage(f"--client-config {file}: {error.strerror}") from error
        source = (
            self._write("converted.properties", properties_text(self._to_java(file, text))) if ONLY_IN_LIBRDKAFKA.search(text) else file
        )
        try:
            found = json.loads(_run("ordeal-workload", "credentials", source))
        except OrdealError as error:
            raise OrdealError(f"--client-config: {error.message.replace(source, file)}", code=error.code) from error
        files = [self._write(f"{name}.pem", found[name]) if found.get(name) else "" for name in ("authorities", "identity")]
        self._publish(
            ClientSecurity(
                found["tls"], files[0], files[1], found.get("verify_host", True), found["mechanism"], found["user"], found["password"]
            )
        )
        return [key for key in found["keys"] if not USED_KEYS.fullmatch(key)]

    @staticmethod
    def _to_java(file: str, text: str) -> dict[str, str]:
        """librdkafka's files have no escapes, and name keys and certificates separately."""
        given = {}
        for number, line in enumerate(map(str.strip, text.splitlines()), 1):
            key, sign, value = line.partition("=")
            if line and not line.startswith("#"):
                if not sign:
                    raise usage(f"--client-config: {file} line {number}: no '='")
                given[key.strip()] = value.strip()
        for theirs, ours in (("ca", "truststore.certificates"), ("key", "keystore.key"), ("certificate", "keystore.certificate.chain")):
            if (path := given.pop(f"ssl.{theirs}.location", "")) not in ("", "probe"):
                try:
                    given[f"ssl.{theirs}.pem"] = Path(path).read_text(errors="replace")
                except OSError as error:
                    raise usage(f"--client-config: {file}: ssl.{theirs}.location: {path}: {error.strerror}") from error
            if pem := given.pop(f"ssl.{theirs}.pem", ""):
                given[f"ssl.{ours}"] = pem
        if given.get("ssl.endpoint.identification.algorithm") == "none":
            given["ssl.endpoint.identification.algorithm"] = ""
        given["sasl.mechanism"] = given.pop("sasl.mechanisms", given.get("sasl.mechanism", "GSSAPI"))
        login = {name: given.pop(f"sasl.{name}") for name in ("username", "password") if f"sasl.{name}" in given}
        return given | {"sasl.jaas.config": jaas_entry("PLAIN", login)}


def add_client_config(parser: argparse.ArgumentParser, scope: str = "") -> None:
    text = "a properties file with the TLS and SASL settings of a Java or librdkafka client"
    parser.add_argument("--client-config", metavar="FILE", type=os.path.abspath, help=scope + text)


def of_client_config(file: str | None) -> Credentials:
    """Returns PLAINTEXT credentials without a file. Reports the keys that are not security settings, which have no effect."""
    credentials = Credentials()
    if ignored := file and credentials.read_client_config(file):
        print(f"  --client-config: these settings are ignored: {', '.join(ignored)}", file=sys.stderr)
    return credentials


def _run(program: str, *arguments: str) -> str:
    done = subprocess.run([paths.binary(program), *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise (
            usage(done.stderr.strip()) if done.returncode == USAGE else OrdealError(f"{program} {arguments[0]} failed", detail=done.stderr)
        )
    return done.stdout
