package dev.tidemark.api.admin;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.PartitionRouter;
import org.apache.kafka.common.message.DeleteRecordsRequestData;

/** DeleteRecords: responds once the replicas have raised their log start offsets (KIP-107). */
public final class DeleteRecordsHandler implements RequestHandler {
  private final PartitionRouter router;

  public DeleteRecordsHandler(PartitionRouter router) {
    this.router = router;
  }

  @Override
  public void handle(Request request) {
    request.whenAbandoned(
        router.deleteRecords(
            request.data(DeleteRecordsRequestData.class),
            request::respond,
            request::onHandlerFailure));
  }
}
