package dev.tidemark.quota;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The heap for state that clients create under ids of their choice, such as groups. Up to the
 * limit, any client may add ids. Beyond it lies a reserve of an eighth, of which a client may hold
 * an eighth of what it leaves free. So a client that leaks ids is stopped, and the others are not.
 * Owned by one shard.
 */
public final class ClientBudget {
  private static final int FRACTION = 8;

  /** An admitted request may fail, and then never creates its id. */
  private static final int MAX_ADMITTED = 256;

  private record Holding(String client, long bytes) {}

  private final long limitBytes;
  private final Map<String, String> admittedClients = new LinkedHashMap<>(); // by id, oldest first
  private final Map<String, Holding> inReserve = new HashMap<>(); // by id
  private final Map<String, Long> bytesByClient = new HashMap<>();
  private long usedBytes;
  private long reservedBytes;

  public ClientBudget(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  /** Whether less is left below the limit than the size of the reserve. */
  public boolean isNearlyUsed() {
    return usedBytes > limitBytes - limitBytes / FRACTION;
  }

  /** Returns whether the client may create an id that does not exist yet. */
  public boolean admit(String id, String client) {
    if (usedBytes < limitBytes) {
      if (reservedBytes != 0) { // the shortage is over
        inReserve.clear();
        bytesByClient.clear();
        reservedBytes = 0;
      }
      return true;
    }
    // The ids that a failover brings must not take the reserve, but they do take heap.
    long freeBytes = limitBytes / FRACTION - Math.min(reservedBytes, usedBytes - limitBytes);
    if (usedBytes / 2 >= limitBytes
        || FRACTION * bytesByClient.getOrDefault(client, 0L) >= freeBytes) {
      return false;
    }
    admittedClients.put(id, client);
    if (admittedClients.size() > MAX_ADMITTED) {
      admittedClients.remove(admittedClients.keySet().iterator().next());
    }
    return true;
  }

  /** Counts the growth of an id's state, or with negative bytes what it has given back. */
  public void add(String id, long bytes) {
    usedBytes += bytes;
    String admitted = bytes > 0 ? admittedClients.remove(id) : null;
    if (admitted != null) {
      inReserve.putIfAbsent(id, new Holding(admitted, 0));
    }
    Holding old = inReserve.remove(id);
    if (old != null) {
      // Growth cannot be refused, so what exceeds a client's share does not count against others.
      long share = limitBytes / FRACTION / FRACTION;
      long held = bytesByClient.merge(old.client, bytes, Long::sum);
      reservedBytes += Math.min(held, share) - Math.min(held - bytes, share);
      bytesByClient.remove(old.client, 0L);
      if (old.bytes + bytes > 0) {
        inReserve.put(id, new Holding(old.client, old.bytes + bytes));
      }
    }
  }
}
