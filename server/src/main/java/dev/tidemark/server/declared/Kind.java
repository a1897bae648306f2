package dev.tidemark.server.declared;

import java.util.Locale;

/** What a file declares. Configs are part of the topics, but are pruned separately. */
public enum Kind {
  TOPICS("topic"),
  CONFIGS("topic config"),
  USERS("user"),
  ACLS("ACL"),
  QUOTAS("quota");

  private final String noun;

  Kind(String noun) {
    this.noun = noun;
  }

  String noun() {
    return noun;
  }

  /** The section of the file that declares this kind. */
  public Kind section() {
    return this == CONFIGS ? TOPICS : this;
  }

  /** The spelling in the file and on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
