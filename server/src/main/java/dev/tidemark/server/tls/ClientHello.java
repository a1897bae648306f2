package dev.tidemark.server.tls;

import io.netty.buffer.ByteBuf;
import java.util.Set;

/**
 * Reads what a client offers in its first TLS record (RFC 8446, section 4.1.2). It neither consumes
 * nor validates the bytes: the engine that gets them rejects a malformed message.
 */
final class ClientHello {
  private static final int HANDSHAKE_RECORD = 22;
  private static final int MAJOR_VERSION = 3;
  private static final int RECORD_HEADER_BYTES = 5;
  private static final int MAX_RECORD_BYTES = 1 << 14;

  /** The message's type and length, the legacy version and the random value. */
  private static final int FIXED_BYTES = 4 + 2 + 32;

  private static final int SUPPORTED_GROUPS = 10;
  private static final int SUPPORTED_VERSIONS = 43;
  private static final int TLS_13 = 0x0304;

  private ClientHello() {}

  /** Whether {@code input} is the start of a handshake record, whose rest is worth waiting for. */
  static boolean isPartial(ByteBuf input) {
    ByteBuf record = input.slice();
    int bytes = record.readableBytes();
    if (bytes > 0 && record.getByte(0) != HANDSHAKE_RECORD) {
      return false;
    }
    if (bytes < RECORD_HEADER_BYTES) {
      return true;
    }
    int length = record.getUnsignedShort(3);
    return record.getByte(1) == MAJOR_VERSION
        && length <= MAX_RECORD_BYTES
        && bytes < RECORD_HEADER_BYTES + length;
  }

  /**
   * Whether the first record has a whole ClientHello that offers TLS 1.3 and one of {@code groups}.
   */
  static boolean offersTls13(ByteBuf input, Set<Integer> groups) {
    ByteBuf record = input.slice();
    try {
      if (record.readByte() != HANDSHAKE_RECORD) {
        return false;
      }
      ByteBuf hello = longVector(record.skipBytes(2)).skipBytes(FIXED_BYTES);
      shortVector(hello); // session ID
      longVector(hello); // cipher suites; BoringSSL has all that the JDK has for TLS 1.3
      shortVector(hello); // compression methods
      boolean hasVersion = false;
      boolean hasGroup = false;
      for (ByteBuf extensions = longVector(hello); extensions.isReadable(); ) {
        int type = extensions.readUnsignedShort();
        ByteBuf body = longVector(extensions);
        hasVersion |= type == SUPPORTED_VERSIONS && hasAny(shortVector(body), Set.of(TLS_13));
        hasGroup |= type == SUPPORTED_GROUPS && hasAny(longVector(body), groups);
      }
      return hasVersion && hasGroup;
    } catch (IndexOutOfBoundsException e) {
      return false; // no extensions, split over several records, or malformed
    }
  }

  private static ByteBuf shortVector(ByteBuf bytes) {
    return bytes.readSlice(bytes.readUnsignedByte());
  }

  private static ByteBuf longVector(ByteBuf bytes) {
    return bytes.readSlice(bytes.readUnsignedShort());
  }

  private static boolean hasAny(ByteBuf codes, Set<Integer> wanted) {
    while (codes.isReadable()) {
      if (wanted.contains(codes.readUnsignedShort())) {
        return true;
      }
    }
    return false;
  }
}
