package dev.tidemark.protocol.field;

import org.apache.kafka.common.message.ElectLeadersRequestData;

/** The tagged field that names the broker to elect in an unclean ElectLeaders request. */
public final class ElectionTargetField {

  private ElectionTargetField() {}

  /** Restricts the request to one candidate. */
  public static void put(ElectLeadersRequestData request, int brokerId) {
    PrivateField.ELECTION_TARGET.putLong(request, brokerId);
  }

  /** Returns the candidate, or a negative number if the controller is to choose. */
  public static int get(ElectLeadersRequestData request) {
    return (int) PrivateField.ELECTION_TARGET.longIn(request, -1);
  }
}
