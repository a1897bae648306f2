package dev.tidemark.quorum;

/**
 * Two metadata logs with the same cluster id have different histories. Only an operator can choose
 * between them.
 */
final class QuorumConflictException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  QuorumConflictException(String problem) {
    super(problem + "; " + QuorumBootstrap.SEE_RUNBOOK);
  }
}
