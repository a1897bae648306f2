package dev.tidemark.server.tls;

import dev.tidemark.config.InvalidConfigException;
import java.util.Locale;

/** The operator's choice between the JDK's TLS engine and {@link BoringSsl}. */
enum EngineChoice {
  /** BoringSSL, except where it would have to verify a peer that is not a node of this cluster. */
  AUTO,
  /** BoringSSL for those peers too, which therefore need keys that it can verify. */
  BORINGSSL,
  JDK;

  static final String PROPERTY = "tidemark.tls.engine";

  /** Reads the system property; throws {@link InvalidConfigException} for an unknown value. */
  static EngineChoice ofProcess() {
    String requested = System.getProperty(PROPERTY, "").trim().toLowerCase(Locale.ROOT);
    return switch (requested) {
      case "", "auto" -> AUTO;
      case "boringssl" -> BORINGSSL;
      case "jdk" -> JDK;
      default ->
          throw new InvalidConfigException(
              PROPERTY + "=" + requested + " is unknown; use auto, boringssl or jdk");
    };
  }
}
