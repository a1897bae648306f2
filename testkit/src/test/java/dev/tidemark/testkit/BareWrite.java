package dev.tidemark.testkit;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Writes one record with acks=all over a plain socket, without retries. It shows that a cluster is
 * ready without relying on the retries of Kafka's producer, or waiting for that to load.
 */
public final class BareWrite {
  private static final short VERSION = 3;
  private static final short NONE = -1;
  private static final short ALL = -1;
  private static final int TIMEOUT_MS = 30_000;
  private static final int MAX_BYTES = 512;

  /** Length, attributes, time, offset, no key, a value of one byte, no headers; as varints. */
  private static final byte[] RECORD = {14, 0, 0, 0, 1, 2, 'x', 0};

  private BareWrite() {}

  /** Writes to partition 0, and throws unless the write is acknowledged. */
  public static void acknowledged(TidemarkCluster cluster, String topic) throws IOException {
    String leader = cluster.bootstrapServers().split(",", -1)[cluster.state(topic, 0).leader() - 1];
    int port = Integer.parseInt(leader.substring(leader.indexOf(':') + 1));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.getOutputStream().write(request(topic));
      DataInputStream answer = new DataInputStream(socket.getInputStream());
      ByteBuffer bytes = ByteBuffer.wrap(answer.readNBytes(answer.readInt()));
      short error = bytes.getShort(4 * Integer.BYTES + Short.BYTES + topic.length());
      if (error != 0) {
        throw new IOException("the write was answered with error " + error);
      }
    }
  }

  private static byte[] request(String topic) {
    byte[] batch = batch();
    ByteBuffer out = ByteBuffer.allocate(MAX_BYTES).putInt(0);
    out.putShort((short) 0).putShort(VERSION).putInt(1).putShort(NONE); // API, request, client
    out.putShort(NONE).putShort(ALL).putInt(TIMEOUT_MS); // no transaction
    out.putInt(1).putShort((short) topic.length()).put(topic.getBytes(StandardCharsets.UTF_8));
    out.putInt(1).putInt(0).putInt(batch.length).put(batch);
    return written(out.putInt(0, out.position() - Integer.BYTES));
  }

  private static byte[] batch() {
    long nowMs = System.currentTimeMillis();
    ByteBuffer rest = ByteBuffer.allocate(MAX_BYTES);
    rest.putShort((short) 0).putInt(0).putLong(nowMs).putLong(nowMs); // attributes, last offset
    rest.putLong(NONE).putShort(NONE).putInt(NONE).putInt(1).put(RECORD); // no producer
    CRC32C crc = new CRC32C();
    crc.update(written(rest));
    ByteBuffer out = ByteBuffer.allocate(MAX_BYTES).putLong(0).putInt(0); // offset, length
    out.putInt(NONE).put((byte) 2).putInt((int) crc.getValue()).put(written(rest)); // epoch, format
    return written(out.putInt(Long.BYTES, out.position() - Long.BYTES - Integer.BYTES));
  }

  private static byte[] written(ByteBuffer out) {
    byte[] bytes = new byte[out.position()];
    out.get(0, bytes);
    return bytes;
  }
}
