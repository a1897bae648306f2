package dev.tidemark.api.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.cut.CutField;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.repair.scrub.CheckField;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The rules of the log directory APIs, whose tagged fields carry Tidemark's own commands. A command
 * that returns or deletes records needs a permission on the topic as well as on the cluster.
 */
final class LogDirRules {
  private LogDirRules() {}

  static boolean describe(Request request, Permissions caller) {
    DescribeLogDirsRequestData data = request.data(DescribeLogDirsRequestData.class);
    return switch (PrivateCall.of(data)) {
      case NONE, SNAPSHOT, SEVERAL -> AccessRule.cluster(DESCRIBE).admit(request, caller);
      case COMPARISON -> AccessRule.cluster(CLUSTER_ACTION).admit(request, caller);
      case CUT ->
          AccessRule.cluster(
                  requireNonNull(CutField.stepIn(data)).isFromBackup() ? ALTER : CLUSTER_ACTION)
              .admit(request, caller);
      case LOST_TAIL ->
          lostTails(request, caller, requireNonNull(LostTailField.commandIn(data)), DESCRIBE, READ);
      case RANGE_CHECK -> rangeCheck(request, caller, data);
    };
  }

  private static boolean rangeCheck(
      Request request, Permissions caller, DescribeLogDirsRequestData data) {
    if (caller.hasOnCluster(CLUSTER_ACTION)) {
      return true; // a broker that repairs replicas
    }
    // It also needs READ on the topic, since the checksum of a single batch can reveal its records.
    // READ does not cover the records above the high watermark.
    CheckField.limitToCommitted(data);
    String topic = requireNonNull(CheckField.queryIn(data)).topic();
    return AccessRule.cluster(DESCRIBE).admit(request, caller)
        && Filter.require(request, caller.check(READ, TOPIC, topic));
  }

  static boolean alter(Request request, Permissions caller) {
    String lostTailCommand = LostTailField.commandIn(request.body().data());
    return lostTailCommand == null
        ? AccessRule.cluster(ALTER).admit(request, caller)
        : lostTails(request, caller, lostTailCommand, ALTER, DELETE);
  }

  /**
   * Authorizes a lost tail command. Every command except {@code list} accesses records, so it also
   * needs a permission on the topic, which is the command's second word.
   */
  private static boolean lostTails(
      Request request,
      Permissions caller,
      String command,
      AclOperation onCluster,
      AclOperation onTopic) {
    String[] words = command.split(" ", 3);
    String missing;
    if (!caller.allowsOnCluster(onCluster)) {
      missing = onCluster + " permission on the cluster";
    } else if (words.length > 1
        && !words[0].equals("list")
        && !caller.allows(onTopic, TOPIC, words[1])) {
      missing = onTopic + " permission on topic " + words[1];
    } else {
      return true;
    }
    ApiMessage response = request.api().messageType.newResponse();
    LostTailField.putResult(
        response, false, ("not authorized: this needs " + missing).getBytes(UTF_8));
    request.respond(response);
    return false;
  }
}
