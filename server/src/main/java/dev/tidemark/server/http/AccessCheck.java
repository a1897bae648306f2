package dev.tidemark.server.http;

import java.net.InetSocketAddress;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Denies other machines access to records unless they authenticate. Browser requests from other web
 * sites are always denied, because the browser adds the user's credentials to them.
 */
final class AccessCheck {
  private static final Pattern LOOPBACK_NAME =
      Pattern.compile("(?i)localhost|127(\\.\\d{1,3}){3}|\\[(::1|0:0:0:0:0:0:0:1)]");

  /**
   * Matches IP addresses, and host names that public DNS does not resolve, such as those of proxies
   * and containers.
   */
  private static final Pattern PRIVATE_NAME =
      Pattern.compile("(?i)[^.]*|[\\d.]+|\\[.*]|.*\\.(internal|local|localhost|svc)\\.?");

  private final InetSocketAddress listener;
  private final boolean authenticates;
  private final @Nullable PublicUrl publicUrl;

  AccessCheck(InetSocketAddress listener, boolean authenticates, @Nullable PublicUrl publicUrl) {
    this.publicUrl = publicUrl;
    this.authenticates = authenticates;
    this.listener = listener;
  }

  void check(Route.Access access, HttpCall call) {
    if (access == Route.Access.OPEN) {
      return;
    }
    // Check the listener's bound address, not the peer's address: a sidecar proxy makes every peer
    // look local.
    boolean loopback = listener.getAddress().isLoopbackAddress();
    if (access == Route.Access.LOOPBACK && !loopback && !authenticates) {
      throw HttpException.forbidden(
          "Records are served only on a loopback listener, because this node authenticates nobody. Bind tidemark.http.listener to 127.0.0.1, enable SASL (docs/secure/security.md), or use a Kafka client.");
    }
    String host = call.header("Host");
    boolean isHarmlessName = !loopback || isPrivate(host) || !isFromBrowser(call);
    if (access == Route.Access.PRIVATE_NAME && isHarmlessName) {
      return;
    }
    if (loopback && !isLocal(host) && !(access == Route.Access.NO_FOREIGN_PAGE && isHarmlessName)) {
      throw HttpException.forbidden(
          "Host '"
              + host
              + "' is not a loopback name. Use localhost or 127.0.0.1 in the URL, or set tidemark.http.public.url for a proxy.");
    }
    String origin = call.header("Origin");
    if (!origin.isEmpty()
        && !(publicUrl != null && origin.equalsIgnoreCase(publicUrl.origin()))
        && !origin.equalsIgnoreCase("http://" + host)
        && !origin.equalsIgnoreCase("https://" + host)) {
      throw HttpException.forbidden(
          "Pages from '"
              + origin
              + "' may not call this broker. Call it from your server instead, or set tidemark.http.public.url for a proxy.");
    }
  }

  /**
   * Whether the Host header names this machine or its proxy. The check stops DNS rebinding, in
   * which a web site points its own name at 127.0.0.1. The port is ignored, since a tunnel may use
   * a different one.
   */
  private boolean isLocal(String host) {
    String name = withoutPort(host);
    return name.equalsIgnoreCase(listener.getHostString())
        || (publicUrl != null && name.equalsIgnoreCase(withoutPort(publicUrl.host())))
        || LOOPBACK_NAME.matcher(name).matches();
  }

  /**
   * Only a browser is exposed to DNS rebinding. A scraper may come through a proxy under any name.
   *
   * <p>A page's script can change or empty Accept-Language and User-Agent, but cannot remove the
   * former. Node.js sends it too, together with Sec-Fetch-Mode, which a script cannot add and a
   * browser does not send to a foreign name over plain HTTP.
   */
  private static boolean isFromBrowser(HttpCall call) {
    return call.hasHeader("Accept-Language")
        && (!call.hasHeader("Sec-Fetch-Mode") || call.header("User-Agent").startsWith("Mozilla/"));
  }

  private boolean isPrivate(String host) {
    return isLocal(host) || PRIVATE_NAME.matcher(withoutPort(host)).matches();
  }

  private static String withoutPort(String host) {
    int colon = host.lastIndexOf(':');
    return colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
  }
}
