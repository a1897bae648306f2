package dev.tidemark.network;

/**
 * Handles the requests of one API. It is called on the data shard and responds there, at once or
 * later.
 */
@FunctionalInterface
public interface RequestHandler {
  /**
   * Handles one request. An exception thrown here becomes the API's error response. The records of
   * a Produce request are readable only until this method returns, unless the handler suspends the
   * request or retains its frame.
   */
  void handle(Request request);
}
