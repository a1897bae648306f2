package dev.tidemark.cli.common;

/** Formats the commands that messages suggest. */
public final class CommandText {
  private static final String COMMAND = System.getProperty("tidemark.command", "bin/tidemark");

  private CommandText() {}

  /** Returns the launcher script as the user invoked it, quoted for a shell if needed. */
  public static String self() {
    return quote(COMMAND);
  }

  public static String quote(String word) {
    return word.matches("[A-Za-z0-9_./:,-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
