package dev.tidemark.monitor;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/** Handles DescribeLogDirs requests that carry a {@link SnapshotField}. */
public final class SnapshotHandler implements RequestHandler {
  private final ReplicationMonitor monitor;
  private final Background background;

  public SnapshotHandler(ReplicationMonitor monitor, Background background) {
    this.monitor = monitor;
    this.background = background;
  }

  @Override
  public void handle(Request request) {
    SnapshotQuery query = SnapshotField.queryIn(request.data(DescribeLogDirsRequestData.class));
    if (query == null) {
      request.fail(new InvalidRequestException("The query for a snapshot is malformed."));
      return;
    }
    request.suspend(); // one page in memory per connection, however many requests it pipelines
    monitor.snapshot(query, page -> respond(request, page));
  }

  private void respond(Request request, ReplicationSnapshot page) {
    background.run(
        "snapshots",
        () -> SnapshotField.response(page),
        Reply.of(request::respond, request::fail, request::endSuspension));
  }
}
