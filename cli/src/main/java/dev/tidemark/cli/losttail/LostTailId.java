package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.replica.LostTailEntry;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a lost tail. {@code 1:orders-0:4-7} is stored on broker 1, belongs to partition
 * orders-0, starts at offset 4 and was superseded by leader epoch 7.
 */
record LostTailId(int broker, String topic, int partition, String name) {
  private static final Pattern FORM =
      Pattern.compile("(\\d{1,9}):([A-Za-z0-9._-]+)-(\\d{1,9}):(\\d{1,18}-\\d{1,9})");

  static LostTailId of(int broker, LostTailEntry entry) {
    return new LostTailId(broker, entry.topic(), entry.partition(), entry.name());
  }

  static LostTailId parse(String text) throws CommandException {
    Matcher form = FORM.matcher(text);
    if (!form.matches()) {
      throw CommandException.usage(
          "'"
              + text
              + "' is not a lost tail id such as 1:orders-0:4-7; see 'tidemark lost-tail list'");
    }
    return new LostTailId(
        Integer.parseInt(form.group(1)),
        form.group(2),
        Integer.parseInt(form.group(3)),
        form.group(4));
  }

  boolean identifies(LostTailEntry entry) {
    return entry.topic().equals(topic)
        && entry.partition() == partition
        && entry.name().equals(name);
  }

  @Override
  public String toString() {
    return broker + ":" + topic + "-" + partition + ":" + name;
  }
}
