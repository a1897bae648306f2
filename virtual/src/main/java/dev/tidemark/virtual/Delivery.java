package dev.tidemark.virtual;

import org.jspecify.annotations.Nullable;

/**
 * What a link carries and can hold back: a frame, a handshake step or a close.
 *
 * @param sender null unless it belongs to an established connection
 * @param firstDueNs when it arrives unless the link holds it back
 */
record Delivery(
    @Nullable VirtualConnection sender,
    boolean isFrame,
    boolean ignoresSteps,
    long firstDueNs,
    Runnable arrival) {}
