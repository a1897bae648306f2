package dev.tidemark.cli;

/** Formats the commands that messages suggest. */
final class CommandText {
  private static final String COMMAND = System.getProperty("tidemark.command", "bin/tidemark");

  private CommandText() {}

  /** Returns the launcher script as the user invoked it, quoted for a shell if needed. */
  static String self() {
    return quote(COMMAND);
  }

  static String quote(String word) {
    return word.matches("[A-Za-z0-9_./:,-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
