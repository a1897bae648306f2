package dev.tidemark.server.tls;

import dev.tidemark.testing.Needed;
import io.netty.handler.ssl.OpenSsl;
import java.util.Locale;

/** Sets the TLS engine of the listeners that a test creates. */
public final class TestEngines {
  private TestEngines() {}

  /** {@code engine} is a value of the system property. Call {@link #reset} after the test. */
  public static void use(String engine) {
    need(EngineChoice.valueOf(engine.toUpperCase(Locale.ROOT)));
    System.setProperty(EngineChoice.PROPERTY, engine);
  }

  public static void reset() {
    System.clearProperty(EngineChoice.PROPERTY);
  }

  static void need(EngineChoice engine) {
    Needed.of(
        engine == EngineChoice.JDK || OpenSsl.isAvailable(),
        "BoringSSL's native library, which is bundled for Linux");
  }
}
