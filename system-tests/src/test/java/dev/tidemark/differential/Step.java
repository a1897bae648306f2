package dev.tidemark.differential;

import java.util.List;

/**
 * One request of the script, and how to handle its response.
 *
 * @param name unique in the script
 * @param api the name of the API, or its number in a raw request
 * @param version the version of the request and the response
 * @param raw whether the body is given as bytes, so that anything can be sent
 * @param body relaxed JSON, with variables as {@code ${name}}
 * @param connection the name of the connection to use
 * @param readMode when the response is read
 * @param captures parts of the response that later requests use
 * @param until conditions on the response; the request is repeated until they hold
 */
record Step(
    String name,
    String api,
    short version,
    boolean raw,
    String body,
    String connection,
    ReadMode readMode,
    List<Capture> captures,
    List<Condition> until) {

  /** When the response is read. */
  enum ReadMode {
    /** Before the next step. */
    NOW,
    /** Before the next step on the same connection, or at the end. */
    LATER,
    /** Never: there is no response. */
    NONE
  }

  /** Stores the part of the response at {@code pointer} (RFC 6901) in a variable. */
  record Capture(String variable, String pointer) {}

  /**
   * Requires a part of the response to equal {@code value}. {@code where} is a JSON pointer, a
   * field name (every field of that name), or {@code name:field} (the field of the object with that
   * name). In the last form, an empty value requires that there is no such object.
   */
  record Condition(String where, String value) {}
}
