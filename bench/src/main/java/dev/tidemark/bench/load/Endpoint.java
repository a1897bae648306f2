package dev.tidemark.bench.load;

import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A listener on the loopback address; {@code tls} is null for plaintext. */
public record Endpoint(int port, @Nullable SSLContext tls) {}
