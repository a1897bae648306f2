package dev.tidemark.server.declared;

/**
 * One line of a plan.
 *
 * @param detail empty if the name says all
 * @param dropsRecords whether the cluster may delete records that it would otherwise keep
 */
public record Change(Action action, Kind kind, String name, String detail, boolean dropsRecords) {
  /** What happens. */
  public enum Action {
    ADD("+"),
    CHANGE("~"),
    DELETE("-");

    private final String sign;

    Action(String sign) {
      this.sign = sign;
    }
  }

  static Change of(Action action, Kind kind, String name, String detail) {
    return new Change(action, kind, name, detail, false);
  }

  /** Such as "~ topic orders: partitions 3 -> 6". It may hold any characters of the file. */
  public String text() {
    return "%s %s %s%s%s"
        .formatted(
            action.sign,
            kind.section().noun(),
            kind == Kind.ACLS || kind == Kind.QUOTAS ? "for " + name : name,
            detail.isEmpty() ? "" : ": " + detail,
            dropsRecords ? " (can drop records)" : "");
  }
}
