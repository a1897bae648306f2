package dev.tidemark.server.s3;

/** Words a failure for the middle of a sentence. */
final class Causes {
  private Causes() {}

  static String clause(Throwable failure) {
    String message = failure.getMessage();
    return message == null || message.isBlank()
        ? failure.getClass().getSimpleName()
        : oneLine(message).replaceFirst("\\.$", "");
  }

  /** A store chooses parts of the text, and must not control a terminal or forge a log line. */
  static String oneLine(String text) {
    return text.strip().replaceAll("\\s*\\R\\s*", " ").replaceAll("\\p{Cc}", "?");
  }
}
