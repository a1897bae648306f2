package dev.tidemark.protocol;

import java.util.Map;

/**
 * Counts the requests and responses of {@link PeerConnection}s, without SASL's. Owned by one shard.
 */
public final class PeerTraffic {
  private long requests;
  private long responses;
  private long outgoingBytes;
  private long incomingBytes;

  void onRequest(int bytes) {
    requests++;
    outgoingBytes += bytes;
  }

  void onResponse(int bytes) {
    responses++;
    incomingBytes += bytes;
  }

  /** The totals, under the names that Kafka's network client gives them. */
  public Map<String, Long> totals() {
    return Map.of(
        "request-total",
        requests,
        "response-total",
        responses,
        "outgoing-byte-total",
        outgoingBytes,
        "incoming-byte-total",
        incomingBytes);
  }
}
