package dev.tidemark.partition;

/** A batch and the listener for its outcome. */
public record Append(ProduceBatch batch, AppendListener listener) {}
