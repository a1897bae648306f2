package dev.tidemark.quota;

import org.jspecify.annotations.Nullable;

/**
 * The quota that applies to a client.
 *
 * @param group the clients that share it
 * @param perSecond in the units of its type
 */
public record Quota(Group group, double perSecond) {
  /** The clients that share a quota. A null user or client id matches all. */
  public record Group(QuotaType type, @Nullable String user, @Nullable String clientId) {}
}
