"""The token and the TLS files of a client, and the channels that may carry them."""

import inspect
import os
import re
import ssl
from collections.abc import Callable, Sequence
from pathlib import Path

import grpc

from .._arguments import flag_of, instance_of, name_of
from .._connection import Metadata
from .._errors import SeriatimError, marked, require
from .._log import log

_LOOPBACK = re.compile(r"(localhost|127(\.\d+){3}|\[::1\]):\d+")
_OPTIONS = [
    ("grpc.enable_retries", 0),
    ("grpc.max_receive_message_length", 256 << 20),
    # Otherwise a new channel shares the socket of an old one, which might lead to a frozen node.
    ("grpc.use_local_subchannel_pool", 1),
]


class Credentials:
    def __init__(
        self,
        endpoints: Sequence[str],
        token: str | Callable[[], str] | None,
        tls: bool | str | Path | None,
        certificate: tuple[str | Path, str | Path] | None,
        allow_plaintext_token: bool,
    ):
        require(not inspect.iscoroutinefunction(token), "a token supplier runs in a thread, so it can't be async")
        # An empty text is most likely a variable that was not set. It must not turn security off.
        if not (token is None or callable(token)):
            name_of(instance_of(str, token, "token").strip(), "token")
        require(tls is None or isinstance(tls, bool) or _is_file_name(tls), "`tls` must be True or a file's name")
        is_pair = isinstance(certificate, tuple | list) and list(map(_is_file_name, certificate)) == [True, True]
        require(certificate is None or is_pair, "`certificate` must be the files of a certificate and of its key")
        flag_of(allow_plaintext_token, "allow_plaintext_token")
        self._token = token if callable(token) else _checked(token or "")
        require(tls or not certificate, "a client certificate needs `tls`")
        is_safe = tls or allow_plaintext_token or all(map(_LOOPBACK.fullmatch, endpoints))
        require(is_safe or not self._token, "a token needs `tls`, or `allow_plaintext_token=True`")
        self._tls = _TlsFiles(None if isinstance(tls, bool) else tls, certificate) if tls else None
        self.has_supplier = callable(token)
        self.has_identity = bool(self._token or tls)

    def headers(self) -> Metadata:
        token = _supplied(self._token) if callable(self._token) else self._token
        return (("authorization", f"Bearer {token}"),) if token else ()

    def open_channel(self, endpoint: str) -> grpc.Channel:
        # gRPC obeys `https_proxy`. That proxy must not see loopback, where a token needs no TLS.
        may_use_proxy = not _LOOPBACK.fullmatch(endpoint)
        options = [*_OPTIONS, ("grpc.enable_http_proxy", int(may_use_proxy))]
        if self._tls is None:
            return grpc.insecure_channel(endpoint, options)
        return grpc.secure_channel(endpoint, self._tls.current(), options)


class _TlsFiles:
    """Reads the files again for each connection, and keeps the last good ones."""

    def __init__(self, authority: str | Path | None, certificate: tuple[str | Path, str | Path] | None):
        # The program might change its working directory.
        self._authority = Path(authority).absolute() if authority else None
        self._pair = [Path(file).absolute() for file in certificate or ()]
        self._contents = self._read()
        self._is_broken = False

    def current(self) -> grpc.ChannelCredentials:
        try:
            self._reload()
            self._is_broken = False
        except (OSError, ValueError) as error:
            if not self._is_broken:
                log.warning("the client keeps its TLS files, because the new ones are not usable: %s", error)
            self._is_broken = True
        return grpc.ssl_channel_credentials(*self._contents)

    def _reload(self) -> None:
        contents = self._read()
        if contents == self._contents:
            return
        check = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if self._authority:
            check.load_verify_locations(self._authority)
        if self._pair:
            check.load_cert_chain(self._pair[0], self._pair[1], password=b"")
        if contents == self._read():  # Otherwise the check has seen other files.
            self._contents = contents

    def _read(self) -> list[bytes | None]:
        """Gives the authority, the key and the certificate, as gRPC takes them."""
        return [file.read_bytes() if file else None for file in (self._authority, *reversed(self._pair))]


def _is_file_name(value: object) -> bool:
    return isinstance(value, str | os.PathLike) and value != ""


def _checked(token: str) -> str:
    """gRPC would put a bad token into its error."""
    token = token.strip()
    require(re.fullmatch("[ -~]*", token), "a token must be printable ASCII")
    return token


def _supplied(supplier: Callable[[], str]) -> str:
    try:
        return _checked(supplier())
    except Exception as cause:
        text = f"the token supplier has failed with {type(cause).__name__}"
    # The supplier's error might have a secret, so it is no cause. Its store might be back soon.
    raise marked(SeriatimError("UNAUTHENTICATED", text), retryable=True)
