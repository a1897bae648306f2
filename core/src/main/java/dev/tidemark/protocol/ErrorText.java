package dev.tidemark.protocol;

/** Shortens error messages, which may quote request strings of the maximum length. */
public final class ErrorText {
  public static final int MAX_CHARS = 2_000;

  private static final String GAP = "...";

  private ErrorText() {}

  public static String shorten(String message) {
    return shorten(message, MAX_CHARS);
  }

  /**
   * Removes the middle of a long message, since its start names the cause and its end the remedy.
   */
  public static String shorten(String message, int maxChars) {
    if (message.length() <= maxChars) {
      return message;
    }
    int kept = Math.max(0, maxChars - GAP.length()) / 2;
    return message.substring(0, kept) + GAP + message.substring(message.length() - kept);
  }
}
