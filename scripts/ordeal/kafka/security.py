"""The TLS and SASL settings of a client: as properties for Java and librdkafka, and applied to a socket."""

import base64
import hashlib
import hmac
import os
import socket
from dataclasses import dataclass, field
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.kafka import codec, schema
from ordeal.kafka.connection import Connection, Disconnected, NoResponse
from ordeal.kafka.primitives import Malformed, to_bytes

LOGIN_S = 30
SCRAM_ITERATIONS = range(4096, 16385)
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
OAUTH, OAUTH_CLASSES = "OAUTHBEARER", "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
LOGIN_MODULES = {  # of the mechanisms with passwords
    "PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule",
    "SCRAM-SHA-256": "org.apache.kafka.common.security.scram.ScramLoginModule",
    "SCRAM-SHA-512": "org.apache.kafka.common.security.scram.ScramLoginModule",
}


class LoginFailed(OrdealError):
    """The broker was reached, but TLS or SASL failed."""


def jaas_entry(mechanism: str, options: dict[str, str]) -> str:
    escapes = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r"})
    module = OAUTH_CLASSES + "LoginModule" if mechanism == OAUTH else LOGIN_MODULES[mechanism]
    return f"{module} required" + "".join(f' {name}="{text.translate(escapes)}"' for name, text in options.items()) + ";"


@dataclass(frozen=True)
class ClientSecurity:
    """The default is PLAINTEXT."""

    tls: bool = False
    authorities: str = ""  # a PEM file; without it, the system's authorities are trusted
    identity: str = ""  # a PEM file with the client's key and certificate
    verify_host: bool = True
    mechanism: str = ""  # empty without SASL
    user: str = ""
    password: str = field(default="", repr=False)
    token_file: str = ""  # OAUTHBEARER: Ordeal's own clients read this
    token_url: str = ""  # OAUTHBEARER: other clients send the user and the password here

    @property
    def protocol(self) -> str:
        return ("SASL_" if self.mechanism else "") + ("SSL" if self.tls else "PLAINTEXT")

    def java(self) -> dict[str, str]:
        found = {"security.protocol": self.protocol}
        for store, file in (("truststore", self.authorities), ("keystore", self.identity)):
            found |= {f"ssl.{store}.type": "PEM", f"ssl.{store}.location": file} if file else {}
        if self.tls and not self.verify_host:
            found["ssl.endpoint.identification.algorithm"] = ""
        names = ("clientId", "clientSecret") if self.mechanism == OAUTH else ("username", "password")
        if self.mechanism:
            entry = jaas_entry(self.mechanism, {names[0]: self.user, names[1]: self.password})
            found |= {"sasl.mechanism": self.mechanism, "sasl.jaas.config": entry}
        if self.mechanism == OAUTH:
            found["sasl.login.callback.handler.class"] = OAUTH_CLASSES + "LoginCallbackHandler"
            found["sasl.oauthbearer.token.endpoint.url"] = self.token_url
        return found

    def librdkafka(self) -> dict[str, str]:
        found = {
            "security.protocol": self.protocol,
            "ssl.ca.location": self.authorities,
            "ssl.certificate.location": self.identity,
            "ssl.key.location": self.identity,
            "ssl.endpoint.identification.algorithm": ("https" if self.verify_host else "none") if self.tls else "",
            "sasl.mechanism": self.mechanism,
        }
        if self.mechanism == OAUTH:
            oidc = {"method": "oidc", "client.id": self.user, "client.secret": self.password, "token.endpoint.url": self.token_url}
            found |= {f"sasl.oauthbearer.{key}": value for key, value in oidc.items()}
        else:
            found |= {"sasl.username": self.user, "sasl.password": self.password}
        return {key: value for key, value in found.items() if value}

    def dial(self, at: tuple[str, int], timeout_s: float) -> socket.socket:
        """Connects like socket.create_connection(), and logs in."""
        return self.secure(socket.create_connection(at, timeout_s), at)

    def secure(self, sock: socket.socket, at: tuple[str, int]) -> socket.socket:
        """Completes TLS and SASL on a new connection, and closes it if they fail."""
        try:
            if self.tls:
                sock = self._start_tls(sock, at[0])
            if self.mechanism:
                self._log_in(Connection(sock))
        except (OSError, ValueError, Disconnected, NoResponse, Malformed) as error:
            sock.close()
            cause = getattr(error, "verify_message", "") or str(error.__cause__ or error)
            hint = "check that the client's protocol, certificates and credentials fit the listener"
            raise LoginFailed(f"{self.protocol} failed on port {at[1]} of {at[0]}: {cause}", hint) from error
        return sock

    def _start_tls(self, sock: socket.socket, host: str) -> socket.socket:
        import ssl

        context = ssl.create_default_context(cafile=self.authorities or None)
        context.check_hostname = self.verify_host
        context.verify_flags = ssl.VERIFY_X509_PARTIAL_CHAIN  # as lenient as Java
        if self.identity:
            context.load_cert_chain(self.identity)
        return context.wrap_socket(sock, server_hostname=host)

    def _log_in(self, link: Connection) -> None:
        offer = _exchange(link, "SaslHandshake", 1, {"Mechanism": self.mechanism})
        if offer["ErrorCode"]:
            raise ValueError(f"the listener does not accept {self.mechanism}; its SASL mechanisms are {offer['Mechanisms']}")
        if self.mechanism == "PLAIN":
            _authenticate(link, f"\0{self.user}\0{self.password}")
            return
        if self.mechanism == OAUTH:
            token = Path(self.token_file).read_text().replace("\n", "\1")
            if challenge := _authenticate(link, f"n,,\1auth=Bearer {token}\1\1"):  # Kafka's way to report an error
                raise ValueError(f"the token was rejected: {challenge}")
            return
        digest, nonce = "sha" + self.mechanism[-3:], os.urandom(18).hex()
        first = f"n={self.user.replace('=', '=3D').replace(',', '=2C')},r={nonce}"
        challenge = _authenticate(link, "n,," + first)
        fields = dict(part.partition("=")[::2] for part in challenge.split(","))
        if not fields.get("r", "").startswith(nonce) or int(fields.get("i", 0)) not in SCRAM_ITERATIONS:
            raise ValueError("the broker's SCRAM challenge is malformed")
        salted = hashlib.pbkdf2_hmac(digest, self.password.encode(), base64.b64decode(fields.get("s", "")), int(fields["i"]))
        final = f"c=biws,r={fields['r']}"
        transcript = f"{first},{challenge},{final}".encode()
        key = hmac.digest(salted, b"Client Key", digest)
        signature = hmac.digest(hashlib.new(digest, key).digest(), transcript, digest)
        proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
        expected = base64.b64encode(hmac.digest(hmac.digest(salted, b"Server Key", digest), transcript, digest)).decode()
        if _authenticate(link, f"{final},p={proof}") != "v=" + expected:
            raise ValueError("the broker did not prove that it knows the SCRAM credential")


def _exchange(link: Connection, name: str, version: int, request: codec.Values) -> codec.Values:
    api = schema.find(name)
    link.send(api, version, codec.encode(api.request, version, request))
    return link.receive(LOGIN_S)


def _authenticate(link: Connection, message: str) -> str:
    response = _exchange(link, "SaslAuthenticate", 0, {"AuthBytes": "hex:" + message.encode().hex()})
    if response["ErrorCode"]:
        raise ValueError(response["ErrorMessage"] or f"error {response['ErrorCode']}")
    return to_bytes(response["AuthBytes"]).decode()
