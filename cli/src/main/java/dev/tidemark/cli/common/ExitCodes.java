package dev.tidemark.cli.common;

/** The exit codes of the process. */
public final class ExitCodes {
  public static final int OK = 0;
  public static final int FAILURE = 1;
  public static final int USAGE = 2;

  /** {@code apply --fail-on-drift} found a difference. */
  public static final int DRIFT = 3;

  /** {@code server --check} found what no restart can repair. It is EX_CONFIG of sysexits.h. */
  public static final int PERMANENT = 78;

  private ExitCodes() {}
}
