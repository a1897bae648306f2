package dev.tidemark.cli.records;

/** An input line of {@code produce} is not a record. The message continues "line N ...". */
final class InvalidLineException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  InvalidLineException(String problem, String remedy) {
    super(problem);
    this.remedy = remedy;
  }

  String remedy() {
    return remedy;
  }
}
