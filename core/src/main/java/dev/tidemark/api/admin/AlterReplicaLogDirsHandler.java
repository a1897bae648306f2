package dev.tidemark.api.admin;

import dev.tidemark.api.PendingResults;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.move.LogDirMoveAccess;
import dev.tidemark.shard.ShardCalls;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;

/** AlterReplicaLogDirs: starts moving partitions to other log directories (KIP-113). */
public final class AlterReplicaLogDirsHandler implements RequestHandler {
  private final ShardCalls<LogDirMoveAccess> moves;

  public AlterReplicaLogDirsHandler(ShardCalls<LogDirMoveAccess> moves) {
    this.moves = moves;
  }

  @Override
  public void handle(Request request) {
    Map<String, AlterReplicaLogDirTopicResult> results = new LinkedHashMap<>();
    AlterReplicaLogDirsResponseData response = new AlterReplicaLogDirsResponseData();
    PendingResults pending = new PendingResults(() -> request.respond(response));
    for (AlterReplicaLogDir dir : request.data(AlterReplicaLogDirsRequestData.class).dirs()) {
      for (AlterReplicaLogDirTopic topic : dir.topics()) {
        AlterReplicaLogDirTopicResult result =
            results.computeIfAbsent(
                topic.name(), name -> new AlterReplicaLogDirTopicResult().setTopicName(name));
        for (int partition : topic.partitions()) {
          moves.call(
              moves.placement().ownerOf(topic.name(), partition),
              (owner, done) ->
                  done.accept(
                      new AlterReplicaLogDirPartitionResult()
                          .setPartitionIndex(partition)
                          .setErrorCode(owner.move(topic.name(), partition, dir.path()).code())),
              pending.nextIn(result.partitions()),
              request::onHandlerFailure);
        }
      }
    }
    response.results().addAll(results.values());
    pending.allRequested();
  }
}
