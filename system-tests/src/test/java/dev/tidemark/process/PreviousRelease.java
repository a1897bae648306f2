package dev.tidemark.process;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;

/**
 * A release that the current code must upgrade from. Its distribution is the tarball that the
 * property {@code tidemark.upgrade.from.COMMIT} names, or one from the {@link ReleaseCache}.
 */
public enum PreviousRelease {
  FIRST("57ce7a5", "0.1.0", "server"),
  SECOND("b2ce1a1", "0.1.0", "server"),
  THIRD("6d35ec63", "0.2.0", "distribution"),
  FOURTH("9f0d4014", "0.3.0", "distribution"),
  FIFTH("2c3532df", "0.4.0", "distribution");

  private static final Map<PreviousRelease, Installation> INSTALLED =
      new EnumMap<>(PreviousRelease.class);

  final String commit;
  private final String version;
  final String tarballModule;

  PreviousRelease(String commit, String version, String tarballModule) {
    this.commit = commit;
    this.version = version;
    this.tarballModule = tarballModule;
  }

  /** The release to which an upgraded node can return until {@code feature upgrade}. */
  public static PreviousRelease last() {
    return values()[values().length - 1];
  }

  /** The version that its nodes report. */
  public String version() {
    return version;
  }

  String property() {
    return "tidemark.upgrade.from." + commit;
  }

  /** Unpacks it, once per test run. */
  public Installation install() throws Exception {
    synchronized (INSTALLED) {
      Installation installation = INSTALLED.get(this);
      if (installation == null) {
        String given = System.getProperty(property(), "");
        installation =
            Installation.unpack(
                given.isEmpty() ? ReleaseCache.ofUser().tarball(this) : Path.of(given));
        INSTALLED.put(this, installation);
      }
      return installation;
    }
  }
}
