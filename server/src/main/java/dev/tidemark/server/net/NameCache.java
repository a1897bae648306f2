package dev.tidemark.server.net;

import java.security.Security;

/**
 * Shortens the JVM's DNS cache, which keeps an address for 30 s and a failed lookup for 10 s. A
 * node that restarts at another address, as a pod does, would be unreachable for that long.
 */
public final class NameCache {
  private static final String SECONDS = "1";
  private static final String JDK_NEGATIVE_SECONDS = "10";

  private NameCache() {}

  /**
   * Call only in Tidemark's own process, before its first lookup. TTLs that the user has set are
   * kept.
   */
  public static void shorten() {
    String positive = "networkaddress.cache.ttl";
    if (Security.getProperty(positive) == null) {
      Security.setProperty(positive, System.getProperty("sun.net.inetaddr.ttl", SECONDS));
    }
    String negative = "networkaddress.cache.negative.ttl";
    String set = Security.getProperty(negative);
    if (set == null || set.equals(JDK_NEGATIVE_SECONDS)) {
      Security.setProperty(negative, System.getProperty("sun.net.inetaddr.negative.ttl", SECONDS));
    }
  }
}
