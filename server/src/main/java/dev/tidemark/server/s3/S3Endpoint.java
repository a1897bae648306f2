package dev.tidemark.server.s3;

import java.net.URI;
import java.net.URISyntaxException;

/** Checks the address of a store. */
final class S3Endpoint {
  private static final int MAX_PORT = 65_535;

  private S3Endpoint() {}

  /** {@code source} is the option or variable that has the text. */
  static URI parse(String text, String source) throws S3SetupException {
    // The text is not repeated, since it may hold a password.
    String problem =
        source
            + " must be a URL such as https://HOST:PORT, without a user, a query or an underscore in the host";
    try {
      URI uri = new URI(text);
      if (!text.matches("https?://[^@?#]+") || uri.getHost() == null || uri.getPort() > MAX_PORT) {
        throw new S3SetupException(problem);
      }
      return uri;
    } catch (URISyntaxException e) {
      throw new S3SetupException(problem);
    }
  }
}
