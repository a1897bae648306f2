package dev.tidemark.server.survey;

/** What the replay of a lost tail does with a record, in the command and in the console. */
public enum ReplayVerdict {
  WRITE,
  SKIP_MARKER,
  /** The log has the record again; see {@link ResentSearch}. */
  SKIP_RESENT,
  /** Outside its transaction, the record would be visible even if the transaction was aborted. */
  SKIP_TRANSACTIONAL;

  /** With {@code withTransactional}, the operator takes the risk of aborted records. */
  public static ReplayVerdict of(
      boolean isControl, boolean isResent, boolean isTransactional, boolean withTransactional) {
    if (isControl) {
      return SKIP_MARKER;
    }
    if (isResent) {
      return SKIP_RESENT;
    }
    return isTransactional && !withTransactional ? SKIP_TRANSACTIONAL : WRITE;
  }
}
