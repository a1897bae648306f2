package dev.tidemark.server.survey;

import dev.tidemark.replica.losttail.LostTailEntry;

/**
 * Identifies a lost tail. {@code 1:orders-0:4-7} is stored on broker 1, belongs to partition
 * orders-0, starts at offset 4 and was superseded by leader epoch 7.
 */
public record LostTailId(int broker, String topic, int partition, String name) {

  public static LostTailId of(int broker, LostTailEntry entry) {
    return new LostTailId(broker, entry.topic(), entry.partition(), entry.name());
  }

  public boolean identifies(LostTailEntry entry) {
    return entry.topic().equals(topic)
        && entry.partition() == partition
        && entry.name().equals(name);
  }

  @Override
  public String toString() {
    return broker + ":" + topic + "-" + partition + ":" + name;
  }
}
