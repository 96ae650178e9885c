"""Keeps the OAuth token of Ordeal's clients fresh in a file, and serves it to applications from a token endpoint on loopback."""

import base64
import hmac
import http.client
import http.server
import json
import re
import secrets
import sys
import threading
import urllib.parse
import urllib.request
from collections.abc import Callable, Mapping
from pathlib import Path

from ordeal.errors import OrdealError, usage

CLIENT_ID = "ordeal"
REQUEST_S, RETRY_S, DEFAULT_LIFETIME_S = 10, 1, 60
RESPONSE_MAX = 1 << 20
TOKEN = re.compile(r"[\w.~+/=-]+", re.ASCII)

# Returns a new token and its lifetime in seconds.
Source = Callable[[], tuple[str, float]]


class Tokens:
    """The file has the token, followed by one line per SASL extension. It is renewed after a quarter of the token's lifetime."""

    def __init__(self, file: Path, source: Source, extensions: Mapping[str, str]):
        self.file, self.secret = file, secrets.token_urlsafe(18)
        self.suspended = False  # as if the issuer were unavailable
        self._source, self._extensions = source, extensions
        self._closed = threading.Event()
        self._renew()
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        self.address = f"127.0.0.1:{self._server.server_port}"
        for work in (self._keep_fresh, self._server.serve_forever):
            threading.Thread(target=work, daemon=True).start()

    def close(self) -> None:
        self._closed.set()
        self._server.shutdown()
        self._server.server_close()

    def _renew(self) -> None:
        self._token, self.lifetime_s = self._source()
        fresh = self.file.with_suffix(".new")
        fresh.write_text("\n".join([self._token, *(f"{key}={value}" for key, value in self._extensions.items())]))
        fresh.replace(self.file)

    def _keep_fresh(self) -> None:
        failure = ""
        while not self._closed.wait(RETRY_S if failure else max(RETRY_S, self.lifetime_s / 4)):
            previous, failure = failure, ""
            try:
                if not self.suspended:
                    self._renew()
            except (OrdealError, OSError) as error:
                failure = str(error)
                if failure != previous and not self._closed.is_set():
                    print(f"  the OAuth token was not renewed: {failure}", file=sys.stderr)

    def _respond(self, authorization: str) -> tuple[int, dict[str, object]]:
        if not hmac.compare_digest(authorization.encode(), _basic(CLIENT_ID, self.secret).encode()):
            return 401, {"error": "invalid_client"}
        if self.suspended:
            return 503, {"error": "temporarily_unavailable"}
        return 200, {"access_token": self._token, "token_type": "Bearer", "expires_in": int(self.lifetime_s * 3 / 4)}

    def _handler(self) -> type[http.server.BaseHTTPRequestHandler]:
        respond = self._respond

        class Handler(http.server.BaseHTTPRequestHandler):
            timeout = REQUEST_S

            def do_POST(self) -> None:
                length = self.headers.get("Content-Length", "")
                self.rfile.read(min(int(length), RESPONSE_MAX) if length.isdecimal() else 0)
                status, fields = respond(self.headers.get("Authorization", ""))
                body = json.dumps(fields).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                """Requests would disturb the trial's output."""

        return Handler


def _basic(client_id: str, secret: str) -> str:
    return "Basic " + base64.b64encode(f"{client_id}:{secret}".encode()).decode()


def from_endpoint(url: str, client_id: str, secret: str, scope: str) -> Source:
    """Returns a source for a `file:` URL, or for the client credentials grant of an HTTP endpoint (KIP-768)."""
    scheme = url.partition(":")[0]
    if scheme not in ("file", "http", "https"):
        raise usage("OAUTHBEARER requires sasl.oauthbearer.token.endpoint.url, with an http, https or file URL")
    form = urllib.parse.urlencode({"grant_type": "client_credentials"} | ({"scope": scope} if scope else {})).encode()

    def request_token() -> tuple[str, float]:
        try:
            request = urllib.request.Request(url, form)
            request.add_unredirected_header("Authorization", _basic(client_id, secret))
            with urllib.request.urlopen(request, timeout=REQUEST_S) as response:
                body = response.read(RESPONSE_MAX)
            found = {"access_token": body.decode().strip(), "expires_in": 0} if scheme == "file" else json.loads(body)
            if not TOKEN.fullmatch(found["access_token"]):
                raise ValueError
            return found["access_token"], float(found.get("expires_in", DEFAULT_LIFETIME_S))
        except (OSError, http.client.HTTPException) as error:
            raise OrdealError(f"the token endpoint {url} failed: {getattr(error, 'reason', error)}") from error
        except (ValueError, LookupError, TypeError) as error:
            raise OrdealError(f"the token endpoint {url} did not return an access token") from error

    return request_token
