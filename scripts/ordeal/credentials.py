"""Certificates and passwords, in a private directory: generated for a cluster that Ordeal starts, or read from --client-config."""

import argparse
import base64
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import weakref
from collections.abc import Collection, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ordeal import paths, tokens
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.kafka import admin
from ordeal.kafka.security import LOGIN_MODULES, OAUTH, OAUTH_CLASSES, ClientSecurity, jaas_entry

PROTOCOLS = ("plaintext", "ssl", "sasl_plaintext", "sasl_ssl")
VARIABLE = "ORDEAL_CLIENT_SECURITY"  # names the directory to the clients of ordeal-workload
LISTENERS = ("CLIENT", "REPLICATION", "CONTROLLER")
JAVA, LIBRDKAFKA = "java.properties", "librdkafka.properties"
TOKEN_LIFETIME_S = 8
HASHED_NAME = "????????.[0-9]"  # of the certificates that OpenSSL finds in a directory
ONLY_IN_LIBRDKAFKA = re.compile(
    r"^\s*(sasl\.(username|password|mechanisms|oauthbearer\.(method|client\.id))|ssl\.(ca|certificate|key)\.(location|pem))\s*=",
    re.MULTILINE,
)
ONLY_IN_JAVA = re.compile(r"^\s*(sasl\.jaas\.config|ssl\.truststore\.)", re.MULTILINE)
AUTHORITY = re.compile(r"^\s*ssl\.ca\.(?:location|pem)\s*=.*", re.MULTILINE)  # librdkafka's, in a file that Java uses too
ENV_PROVIDER = re.compile(r"^\s*config\.providers\.(\w+)\.class\b.*\.EnvVarConfigProvider", re.MULTILINE)
USED_KEYS = re.compile(
    r"config\.providers.*|"
    r"security\.protocol|sasl\.(mechanism|jaas\.config|oauthbearer\.(token\.endpoint\.url|scope|client\.credentials\..*))|"
    r"ssl\.(key\.password|(key|trust)store\..*|endpoint\.identification\.algorithm)"
)


def properties_text(settings: Mapping[str, object]) -> str:
    """Returns the text of a Java properties file. Java reads it as Latin-1, so other characters are escaped where they can be."""
    escapes = str.maketrans({"\\": "\\\\", "\n": "\\n", "\r": "\\r"})
    text = "".join(f"{key}={str(value).translate(escapes)}\n" for key, value in settings.items())
    return re.sub("[\x80-\ud7ff\ue000-\uffff]|(?<==) | $", lambda found: f"\\u{ord(found[0]):04x}", text, flags=re.MULTILINE)


class Credentials:
    """Without a `directory`, a temporary one is made, which is removed with this object."""

    def __init__(self, directory: Path | None = None, client: ClientSecurity | None = None) -> None:
        self.tokens: tokens.Tokens | None = None
        self.directory = directory or Path(tempfile.mkdtemp(prefix="ordeal-credentials-"))
        if not directory:
            weakref.finalize(self, shutil.rmtree, self.directory, ignore_errors=True)
        self.directory.mkdir(mode=0o700, exist_ok=True)
        self._publish(client or ClientSecurity())

    @property
    def environment(self) -> dict[str, str]:
        return {VARIABLE: str(self.directory)}

    @property
    def key_set_url(self) -> str:
        return (self.directory / "keys.json").as_uri()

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

    def generate(
        self, listeners: Collection[str], tls_hosts: Collection[str], users: Mapping[str, str], rotates: bool = False
    ) -> dict[str, str]:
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
            self._make_certificates(list(dict.fromkeys(tls_hosts)), rotates)
            settings |= ClientSecurity(True, authorities, str(self.directory / "broker.pem")).java()
            settings |= {} if users else {"ssl.client.auth": "required"}
            del settings["security.protocol"]
        return settings | (self._sasl_settings(users, listeners) if users else {})

    def restrict(self, listeners: Collection[str], given: Mapping[str, str]) -> dict[str, str]:
        """Returns the settings with which the user's own ones prevail over those of generate(), and adapts the client to them."""
        client = self.client
        settings: dict[str, str] = {}
        if client.mechanism and given.keys() & {"sasl.jaas.config", "listener.name.client.sasl.jaas.config"}:
            raise usage("--set sasl.jaas.config would have no effect with --user", "set listener.name.client.MECHANISM.sasl.jaas.config")
        for key in given.keys() & {"ssl.client.auth", "sasl.enabled.mechanisms"}:
            settings |= {f"listener.name.{listener.lower()}.{key}": given[key] for listener in listeners}
        in_force = settings | dict(given)
        if client.mechanism and (common := given.get("sasl.enabled.mechanisms")) is not None:
            if not (usable := [name for name in LOGIN_MODULES if name in common]):
                raise usage(f"--set sasl.enabled.mechanisms={common}: --user needs one of {', '.join(LOGIN_MODULES)}")
            settings |= {f"sasl.mechanism.{role}.protocol": usable[0] for role in ("inter.broker", "controller")}
        if client.mechanism:
            enabled = in_force.get("listener.name.client.sasl.enabled.mechanisms", "")
            client = replace(client, mechanism=next((name for name in LOGIN_MODULES if name in enabled), client.mechanism))
        if client.tls and in_force.get("listener.name.client.ssl.client.auth") == "required":
            client = replace(client, identity=str(self.directory / "client.pem"))
        self._publish(client)
        return settings

    def _make_certificates(self, hosts: list[str], with_spare: bool) -> None:
        """The spare certificate of the brokers is from a second authority, which is trusted as well."""
        _run("ordeal-broker", "--make-certificates", str(self.directory), *hosts)
        if with_spare:
            (self.directory / "broker.pem").rename(self.directory / "spare.pem")
            first = (self.directory / "ca.pem").read_text()
            self._make_certificates(hosts, False)
            self._write("ca.pem", first + (self.directory / "ca.pem").read_text())

    def rotate_certificate(self) -> tuple[str, bytes]:
        """Swaps the brokers' key and certificate with the spare ones. Returns the path of the keystore, and the certificate as DER."""
        keystore, spare = self.directory / "broker.pem", self.directory / "spare.pem"
        old = keystore.read_text()
        spare.replace(keystore)
        self._write(spare.name, old)
        return str(keystore), base64.b64decode(keystore.read_text().split("-----")[-3])

    def issue_tokens(self, user: str) -> dict[str, str]:
        """Switches the clients to OAUTHBEARER with short-lived tokens, and returns the broker settings that accept them."""
        key_file = str(self.directory / "signing-key.json")

        def sign() -> dict[str, Any]:
            now = int(time.time())
            claims = {"sub": user, "iss": "ordeal", "aud": "kafka", "iat": now, "exp": now + TOKEN_LIFETIME_S}
            return dict(json.loads(_run("ordeal-workload", "token", key_file, json.dumps(claims))))

        self._write("keys.json", json.dumps({"keys": sign()["keys"]}))
        self._use_tokens(lambda: (sign()["token"], TOKEN_LIFETIME_S), {})
        listener = "listener.name.client."
        return {
            listener + "sasl.enabled.mechanisms": ",".join([*LOGIN_MODULES, OAUTH]),
            listener + "oauthbearer.sasl.jaas.config": jaas_entry(OAUTH, {}),
            listener + "oauthbearer.sasl.server.callback.handler.class": OAUTH_CLASSES + "ValidatorCallbackHandler",
            listener + "oauthbearer.connections.max.reauth.ms": "3600000",  # without it, Kafka lets a session outlive its token
            "sasl.oauthbearer.jwks.endpoint.url": self.key_set_url,
            "sasl.oauthbearer.expected.issuer": "ordeal",
            "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.clock.skew.seconds": "0",
        }

    def _use_tokens(self, source: tokens.Source, extensions: Mapping[str, str]) -> None:
        self.tokens = made = tokens.Tokens(self.directory / "token", source, extensions)
        weakref.finalize(self, made.close)
        login = replace(self.client, mechanism=OAUTH, user=tokens.CLIENT_ID, password=made.secret)
        self._publish(replace(login, token_file=str(made.file), token_url=f"http://{made.address}/token"))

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
            text = _decoded(Path(file).read_bytes())
        except OSError as error:
            raise usage(f"--client-config {file}: {error.strerror}") from error
        is_java = ONLY_IN_JAVA.search(text) or not ONLY_IN_LIBRDKAFKA.search(text)
        converted = _with_variables(file, text) if is_java else properties_text(self._to_java(file, text))
        if is_java and (shared := "\n".join(AUTHORITY.findall(text))) and not re.search(r"^\s*ssl\.truststore\.", text, re.MULTILINE):
            converted += "\n" + properties_text({key: pem for key, pem in self._to_java(file, shared).items() if key.startswith("ssl.")})
        source = self._write("converted.properties", converted)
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
        if found["mechanism"] == OAUTH:
            self._use_token_endpoint(found["values"], found["jaas"])
        return [key for key in found["keys"] if not USED_KEYS.fullmatch(key)]

    def _use_token_endpoint(self, values: Mapping[str, str], jaas: Mapping[str, str]) -> None:
        """Kafka 4.1 has settings for what earlier releases take from the JAAS options."""
        options = {"client.credentials.client.id": "clientId", "client.credentials.client.secret": "clientSecret", "scope": "scope"}
        login = [values.get(f"sasl.oauthbearer.{key}", jaas.get(option, "")) for key, option in options.items()]
        extensions = {key.removeprefix("extension_"): value for key, value in jaas.items() if key.startswith("extension_")}
        self._use_tokens(tokens.from_endpoint(values.get("sasl.oauthbearer.token.endpoint.url", ""), *login), extensions)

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
                    files = sorted(Path(path).glob(HASHED_NAME)) or [Path(path)]
                    given[f"ssl.{theirs}.pem"] = "\n".join(one.read_text(errors="replace") for one in files)
                except OSError as error:
                    raise usage(f"--client-config: {file}: ssl.{theirs}.location: {path}: {error.strerror}") from error
            if pem := given.pop(f"ssl.{theirs}.pem", ""):
                given[f"ssl.{ours}"] = pem
        if given.get("ssl.endpoint.identification.algorithm") == "none":
            given["ssl.endpoint.identification.algorithm"] = ""
        given["sasl.mechanism"] = given.pop("sasl.mechanisms", given.get("sasl.mechanism", "GSSAPI"))
        login = {name: given.pop(f"sasl.{name}") for name in ("username", "password") if f"sasl.{name}" in given}
        for key, option in (("client.id", "clientId"), ("client.secret", "clientSecret")):
            login[option] = given.pop(f"sasl.oauthbearer.{key}", "")
        for extension in filter(None, given.pop("sasl.oauthbearer.extensions", "").split(",")):
            name, _, value = extension.partition("=")
            login[f"extension_{name.strip()}"] = value
        given.pop("sasl.oauthbearer.method", "")
        return given | {"sasl.jaas.config": jaas_entry("PLAIN", login)}


def _decoded(content: bytes) -> str:
    try:
        text = content.decode("utf-16" if content.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig")
    except UnicodeError:
        text = content.decode("latin-1")
    return re.sub(r"\r\n?", "\n", text)


def _with_variables(file: str, text: str) -> str:
    """Resolves the variables of EnvVarConfigProvider. The parser resolves those of FileConfigProvider."""
    providers = ENV_PROVIDER.findall(text)

    def value(found: re.Match[str]) -> str:
        if found[1] not in providers:
            return found[0]
        if found[2] not in os.environ:
            raise usage(f"--client-config: {file}: the environment variable {found[2]} is not set")
        return properties_text({"": os.environ[found[2]]})[1:-1]

    return re.sub(r"^[ \t]*[#!].*|\$\{(\w+)\\?:(\w+)\}", value, text, flags=re.MULTILINE)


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


def secured(dial: admin.Dial, credentials: Credentials | None) -> admin.Dial:
    """Returns a function that connects with `dial`, and then logs in as the client of `credentials`."""
    return (lambda at, timeout_s: credentials.client.secure(dial(at, timeout_s), at)) if credentials else dial
