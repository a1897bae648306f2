package dev.tidemark.server;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks up this machine's host name. */
public final class HostName {
  private static final Logger LOG = LoggerFactory.getLogger(HostName.class);

  private HostName() {}

  public static String local() {
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException e) {
      LOG.warn(
          "Cannot resolve this machine's host name ({}); advertising localhost.", e.getMessage());
      return "localhost";
    }
  }
}
