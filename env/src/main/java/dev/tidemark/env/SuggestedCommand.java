package dev.tidemark.env;

/**
 * Builds a command line for a message to suggest, such that the topic name cannot be parsed as an
 * option.
 */
public final class SuggestedCommand {
  private static final String END_OF_OPTIONS = " -- ";

  private SuggestedCommand() {}

  /**
   * Builds the command. A topic name that looks like an option, such as {@code --dry-run}, goes
   * last, after {@code --}.
   */
  public static String of(String subcommand, String topic, String options) {
    String rest = options.isEmpty() ? "" : " " + options;
    return "tidemark "
        + subcommand
        + (topic.startsWith("-") ? rest + END_OF_OPTIONS + topic : " " + topic + rest);
  }

  /** Adds {@code options}, which start with a space, before any {@code --}. */
  public static String withOptions(String command, String options) {
    int end = command.indexOf(END_OF_OPTIONS);
    return end < 0
        ? command + options
        : command.substring(0, end) + options + command.substring(end);
  }

  /** Quotes a word for a shell, if it needs that. */
  public static String quote(String word) {
    return word.matches("[A-Za-z0-9_./:,-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
