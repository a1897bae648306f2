package dev.tidemark.sim.scenario;

import java.util.regex.Pattern;

/** A placeholder for an argument in a {@link Phrase}. */
enum Slot {
  BROKER("a broker id", "\\d+", false),
  OTHER("another broker id", "\\d+", false),
  BROKERS("broker ids, as in '1, 2 and 3'", "\\d+|and", true),
  NODES("broker ids or 'controller'", "\\d+|and|the|controller", true),
  PEERS("broker ids or 'controller'", "\\d+|and|the|controller", true),
  OFFSET("an offset", "\\d+", false),
  EPOCH("a leader epoch", "\\d+", false),
  OTHER_EPOCH("a leader epoch", "\\d+", false),
  SEQUENCE("a sequence number", "\\d+", false),
  PRODUCER("a producer id", "\\d+", false),
  MARK("an epoch and an offset, as in '1@4'", "-?\\d+@\\d+", false),
  MARKS("epochs and the offsets where they begin, as in '0@0 1@4'", "\\d+@\\d+", true),
  RATE("a number", "\\d+", false),
  OTHER_RATE("a number", "\\d+", false),
  NUMBER("a number", "\\d+", false),
  UNIT("ms, s, min or h", "ms|s|min|h", false),
  ACKS("acks=all, acks=1 or acks=0", "acks=(all|1|0)", false),
  LEVEL(
      "eventual, session, bounded or linearizable", "eventual|session|bounded|linearizable", false),
  CONFIRM("lease or round", "lease|round", false),
  NAME("a name", "[A-Za-z0-9._-]+", false),
  ID("a transactional id", "[A-Za-z0-9._-]+", false),
  STATE("a transaction's state, as in 'PrepareCommit'", "[A-Z][A-Za-z_]+", false),
  RECORD("a record", Slot.A_RECORD, false),
  RECORDS("one or more records", Slot.A_RECORD, true),
  LOG("records with their epochs, as in '0:a 0:b 1:c'", "\\d+:\\S+", true),
  SETTINGS("configs, as in 'min.insync.replicas=2'", "[a-z0-9._-]+=\\S*", true),
  ERROR("a Kafka error, as in 'NOT_LEADER_OR_FOLLOWER'", "[A-Z][A-Z0-9_]+", false);

  /** Any word except the keywords that can follow a record. */
  private static final String A_RECORD = "(?!(to|as|at|from|with|is|and|of)$)[^\\s:]+";

  private final String label;
  private final Pattern word;
  private final boolean several;

  Slot(String label, String word, boolean several) {
    this.label = label;
    this.word = Pattern.compile(word);
    this.several = several;
  }

  /** Describes the expected value, for error messages. */
  String label() {
    return label;
  }

  boolean accepts(String candidate) {
    return word.matcher(candidate).matches();
  }

  /** Whether the slot accepts more than one word. */
  boolean acceptsSeveral() {
    return several;
  }
}
