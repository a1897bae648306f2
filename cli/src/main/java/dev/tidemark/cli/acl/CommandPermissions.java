package dev.tidemark.cli.acl;

import java.util.List;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The operations that each command needs. Kafka's errors name only the type of the denied resource.
 */
final class CommandPermissions {
  /** Commands, then their operations on the cluster, on topics and on groups. */
  private static final String TABLE =
      """
      cluster-id, broker list, feature list, topic list, group list, transaction list | | |
      acl list, user list, quorum, topic moves, healing | describe | |
      acl add, acl remove, user set, user delete, feature upgrade | alter | |
      quorum add-voter, quorum remove-voter, broker unregister | alter | |
      broker drain, broker retire, balance | alter,alter-configs | describe |
      topic set-replication-factor | alter,alter-configs | describe,describe-configs,alter-configs |
      log-dirs, lost-tail list | describe | describe |
      quota list | describe-configs | |
      quota set, quota unset | alter-configs | |
      config describe | describe-configs | describe,describe-configs | describe-configs
      config set, config unset | alter-configs | describe,alter-configs | alter-configs
      apply | describe,describe-configs,alter,alter-configs | |
      export | describe,describe-configs | |
      topic create | | create |
      topic describe | | describe |
      topic alter | | alter,alter-configs |
      topic delete, topic delete-records | | delete |
      topic elect, topic reassign, topic cancel-moves | alter | describe |
      produce | | write |
      consume | | read | read
      fence acquire | | write,create |
      group describe | | describe | describe
      group reset-offsets | | read | read
      group delete | | | delete
      doctor, contract, catch-up | describe,describe-configs | describe,describe-configs |
      verify | describe,describe-configs | read,describe-configs |
      failover | alter,describe-configs | describe,describe-configs |
      transaction abort-hanging | alter,describe-configs | read,describe-configs |
      rehearse | alter,describe-configs | create,delete,read,write,describe-configs |
      backup | describe,describe-configs | read,describe-configs | describe,describe-configs
      restore | alter,alter-configs | create,read,write,delete,alter,alter-configs | read,alter-configs
      lost-tail show | describe | read |
      lost-tail replay | describe | read,write |
      lost-tail drop | alter | delete |
      """;

  private static final List<ResourceType> COLUMNS =
      List.of(ResourceType.CLUSTER, ResourceType.TOPIC, ResourceType.GROUP);

  private CommandPermissions() {}

  /**
   * Returns the value for {@code --operation}, blank if none is needed; null for an unlisted
   * command.
   */
  static @Nullable String of(String command, ResourceType type) {
    return TABLE
        .lines()
        .map(row -> row.split("\\|", -1))
        .filter(cells -> List.of(cells[0].strip().split(", ", -1)).contains(command))
        .map(cells -> cells[COLUMNS.indexOf(type) + 1].strip())
        .findFirst()
        .orElse(null);
  }
}
