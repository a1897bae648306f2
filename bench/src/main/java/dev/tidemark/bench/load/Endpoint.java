package dev.tidemark.bench.load;

import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A listener; {@code tls} is null for plaintext. */
public record Endpoint(String host, int port, @Nullable SSLContext tls) {
  public static final String LOOPBACK = "127.0.0.1";

  public Endpoint(int port, @Nullable SSLContext tls) {
    this(LOOPBACK, port, tls);
  }
}
