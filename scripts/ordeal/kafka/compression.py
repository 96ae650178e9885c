"""The compression codecs of record batches, in the framing that Kafka's Java client writes."""

import gzip
import struct
import zlib

from ordeal.kafka.primitives import Malformed, Reader, sized

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # by their number in a batch's attributes
XERIAL_MAGIC = b"\x82SNAPPY\x00"
XERIAL_HEADER = XERIAL_MAGIC + struct.pack(">ii", 1, 1)


def compress(codec: str, data: bytes) -> bytes:
    import cramjam  # --help must work before it is installed

    match codec:
        case "gzip":
            return gzip.compress(data, mtime=0)
        case "snappy":
            return XERIAL_HEADER + sized(bytes(cramjam.snappy.compress_raw(data)))
        case "lz4":
            frame = cramjam.lz4.Compressor(content_checksum=False, block_linked=False)  # Kafka rejects linked blocks
            frame.compress(data)
            return bytes(frame.finish())
        case "zstd":
            return bytes(cramjam.zstd.compress(data))
    assert codec == "none"
    return data


def decompress(number: int, data: bytes) -> bytes:
    import cramjam

    if number >= len(CODECS):
        raise Malformed(f"there is no compression codec {number}")
    try:
        match CODECS[number]:
            case "gzip":
                return gzip.decompress(data)
            case "snappy":
                return b"".join(bytes(cramjam.snappy.decompress_raw(block)) for block in _snappy_blocks(data))
            case "lz4":
                return bytes(cramjam.lz4.decompress(data))
            case "zstd":
                return bytes(cramjam.zstd.decompress(data))
    except (OSError, EOFError, zlib.error, cramjam.DecompressionError) as error:
        raise Malformed(f"the records are not valid {CODECS[number]} data ({error})") from error
    return data


def _snappy_blocks(data: bytes) -> list[bytes]:
    """Other clients than Java's write one block without a header."""
    if not data.startswith(XERIAL_MAGIC):
        return [data]
    reader, blocks = Reader(data[len(XERIAL_HEADER) :]), []
    while reader.left:
        blocks.append(reader.take(reader.number("int32")))
    return blocks
