package dev.tidemark.protocol;

import java.util.Map;
import java.util.TreeMap;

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
    Map<String, Long> totals = new TreeMap<>();
    totals.put("request-total", requests);
    totals.put("response-total", responses);
    totals.put("outgoing-byte-total", outgoingBytes);
    totals.put("incoming-byte-total", incomingBytes);
    return totals;
  }
}
