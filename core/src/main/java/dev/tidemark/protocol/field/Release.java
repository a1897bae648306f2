package dev.tidemark.protocol.field;

/** The releases whose protocol this code speaks, oldest first. */
enum Release {
  FIRST("0.1.0 (first)"),
  SECOND("0.1.0 (second)"),
  THIRD("0.2.0"),
  FOURTH("0.3.0"),
  FIFTH("0.4.0"),
  SIXTH("0.5.0");

  final String label;

  Release(String label) {
    this.label = label;
  }
}
