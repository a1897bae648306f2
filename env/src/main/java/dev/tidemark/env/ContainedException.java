package dev.tidemark.env;

/**
 * An unexpected exception after which its component has recovered. It is still thrown from an
 * event, so that the node logs and counts it and a simulated run fails. Any other exception from an
 * event may have left work half done, and makes the node report itself as not ready.
 */
public final class ContainedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** {@code recovery} describes the recovery action, such as "the log cleaner restarts". */
  public ContainedException(String recovery, Throwable cause) {
    super(recovery, cause);
  }
}
