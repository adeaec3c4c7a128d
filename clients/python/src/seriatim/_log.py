"""The package's logger. Names and errors are users' text, and must not steer a terminal."""

import logging
import traceback

log = logging.getLogger("seriatim")


def _escape_record(record: logging.LogRecord) -> bool:
    if not (text := record.getMessage()).isprintable():
        record.msg, record.args = _escaped(text), ()
    if record.exc_info:
        # A formatter prints this text if it is set. No indented line can pass for a record.
        lines = "".join(traceback.format_exception(*record.exc_info)).removesuffix("\n").split("\n")
        record.exc_text = "\n".join(f"  {_escaped(line)}" for line in lines)
    return True


def _escaped(text: str) -> str:
    return "".join(one if one.isprintable() else repr(one)[1:-1] for one in text)


log.addFilter(_escape_record)
