package dev.tidemark.cli.s3;

import dev.tidemark.cli.common.CommandException;
import java.net.URI;
import java.net.URISyntaxException;

/** Checks the address of a store. */
public final class S3Endpoint {
  private static final int MAX_PORT = 65_535;

  private S3Endpoint() {}

  /** {@code source} is the option or variable that has the text. */
  public static URI parse(String text, String source) throws CommandException {
    // The text is not repeated, since it may hold a password.
    String problem =
        source
            + " must be a URL such as https://HOST:PORT, without a user, a query or an underscore in the host";
    try {
      URI uri = new URI(text);
      if (!text.matches("https?://[^@?#]+") || uri.getHost() == null || uri.getPort() > MAX_PORT) {
        throw CommandException.usage(problem);
      }
      return uri;
    } catch (URISyntaxException e) {
      throw CommandException.usage(problem);
    }
  }
}
