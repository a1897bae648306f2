package dev.tidemark.fuzz.generated;

import java.util.List;

/** How all values of a field differ from ordinary ones. */
enum Twist {
  NULL,
  EMPTY,
  /** An array of many equal entries. */
  REPEATED,
  /** An array of many entries whose first fields differ. */
  MANY,
  LONG_ASCII,
  LONG_UNICODE,
  /** Near the maximum string length, and partly non-ASCII. */
  LONGEST,
  INVALID_UTF8,
  CONTROL_CHARACTERS,
  /** Pieces of the syntax of regular expressions. */
  SYNTAX,
  /** An extreme number, an unknown id or random bytes. */
  EXTREME;

  static final List<Twist> OF_ARRAYS = List.of(NULL, EMPTY, REPEATED, REPEATED, MANY, MANY);
  static final List<Twist> OF_SIZE = List.of(REPEATED, MANY);
  static final List<Twist> OF_TEXT =
      List.of(NULL, EMPTY, LONG_ASCII, LONG_UNICODE, INVALID_UTF8, CONTROL_CHARACTERS, SYNTAX);
  static final List<Twist> OF_OTHERS = List.of(EXTREME, EXTREME, EXTREME, NULL);
}
