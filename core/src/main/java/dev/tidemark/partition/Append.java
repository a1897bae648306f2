package dev.tidemark.partition;

/** A batch, and who receives its outcome. */
public record Append(ProduceBatch batch, AppendListener listener) {}
