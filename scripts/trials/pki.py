"""Certificates and JSON Web Tokens for tests, made by the openssl command, which shares none of our code."""

import base64
import json
import subprocess
import time


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


class Authority:
    def __init__(self, directory):
        directory.mkdir()
        self.directory, self.certificate, self.key = directory, directory / "ca.pem", directory / "ca.key"
        openssl("req", "-x509", *NEW_KEY, "-subj", f"/CN={directory.name}", "-keyout", self.key, "-out", self.certificate)

    def issue(self, subject, address="127.0.0.1", days=2):
        """Returns a PEM file with a key and its certificate."""
        file = self.directory / f"{len(list(self.directory.iterdir()))}.pem"
        request = openssl("req", *NEW_KEY, "-utf8", "-subj", subject, "-addext", f"subjectAltName=critical,IP:{address}", "-keyout", file)
        signer = ("-CA", self.certificate, "-CAkey", self.key)
        signed = openssl("x509", "-req", *signer, "-days", days, "-copy_extensions", "copy", data=request)
        file.write_bytes(file.read_bytes() + signed)
        return file


class Issuer:
    def __init__(self, key_file, bits=2048):
        self.key = key_file
        openssl("genrsa", "-out", key_file, bits)
        modulus = bytes.fromhex(openssl("rsa", "-in", key_file, "-noout", "-modulus").decode().partition("=")[2])
        self.key_set = json.dumps({"keys": [{"kty": "RSA", "kid": key_file.name, "n": base64url(modulus), "e": "AQAB"}]})

    def token(self, header=None, **claims):
        header = {"alg": "RS256", "kid": self.key.name} | (header or {})
        claims = {"sub": "alice", "aud": "kafka", "iat": int(time.time()), "exp": int(time.time()) + 600} | claims
        signed = ".".join(base64url(json.dumps(part).encode()) for part in (header, claims))
        signature = b"" if header["alg"] == "none" else openssl("dgst", "-sha256", "-sign", self.key, data=signed.encode())
        return f"{signed}.{base64url(signature)}"
