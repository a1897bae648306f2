package dev.tidemark.partition.request;

/** A batch and the listener for its outcome. */
public record Append(ProduceBatch batch, AppendListener listener) {}
