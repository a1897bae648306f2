package dev.tidemark.env;

/** Opens connections to other nodes. Used on one shard only, which also receives all callbacks. */
public interface Dialer {
  /**
   * Connects to a port of a host. Exactly one method of {@code attempt} is called, after this call
   * has returned.
   *
   * @param host a name or an address
   * @param timeoutMs how long to wait for an outcome, at least 1
   */
  void connect(String host, int port, long timeoutMs, Attempt attempt);

  /** Receives the outcome of a connection attempt. */
  interface Attempt {
    /** The connection is established. Returns the listener for its events. */
    Connection.Listener onConnected(Connection connection);

    /** The host refused the connection, so no process is listening on the port. */
    void onRefused();

    /** The host is unknown, unreachable or not responding, so the state of the port is unknown. */
    void onUnreachable(String reason);

    /**
     * False once the caller has given up on this attempt. The dialer may then keep the connection
     * for another attempt.
     */
    default boolean isWanted() {
      return true;
    }
  }
}
