package dev.tidemark.protocol.field;

/** The releases whose protocol this code speaks, oldest first. */
enum Release {
  FIRST("0.1.0 (57ce7a5)"),
  SECOND("0.1.0 (b2ce1a1)"),
  THIRD("0.2.0"),
  FOURTH("0.3.0");

  final String label;

  Release(String label) {
    this.label = label;
  }
}
