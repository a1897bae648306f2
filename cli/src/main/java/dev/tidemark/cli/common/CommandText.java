package dev.tidemark.cli.common;

import dev.tidemark.env.SuggestedCommand;

/** Formats the commands that messages suggest. */
public final class CommandText {
  private static final String COMMAND = System.getProperty("tidemark.command", "bin/tidemark");

  private CommandText() {}

  /** Returns the launcher script as the user invoked it, quoted for a shell if needed. */
  public static String self() {
    return quote(COMMAND);
  }

  public static String quote(String word) {
    return SuggestedCommand.quote(word);
  }
}
