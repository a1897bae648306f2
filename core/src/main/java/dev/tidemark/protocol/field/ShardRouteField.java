package dev.tidemark.protocol.field;

import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.shard.ShardPlacement.Share;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.FetchRequestData;

/**
 * The tagged field of a follower's Fetch request that names the data shards at both ends of its
 * session. It is left out between brokers with one shard each.
 */
public record ShardRouteField(Share follower, Share leader) {
  private static final ShardRouteField ABSENT = new ShardRouteField(Share.ALL, Share.ALL);
  private static final int BYTES = 4 * Short.BYTES;

  public void addTo(FetchRequestData request) {
    if (follower.placement().count() > 1 || leader.placement().count() > 1) {
      ByteBuffer bytes = ByteBuffer.allocate(BYTES);
      put(bytes, follower);
      put(bytes, leader);
      PrivateField.SHARD_ROUTE.put(request, bytes.array());
    }
  }

  /** Throws {@link InvalidRequestException} if the field is malformed. */
  public static ShardRouteField of(FetchRequestData request) {
    ByteBuffer bytes = PrivateField.SHARD_ROUTE.bufferIn(request, BYTES);
    return bytes == null ? ABSENT : new ShardRouteField(share(bytes), share(bytes));
  }

  private static void put(ByteBuffer bytes, Share share) {
    bytes.putShort((short) share.placement().count()).putShort((short) share.index());
  }

  private static Share share(ByteBuffer bytes) {
    int count = bytes.getShort();
    int index = bytes.getShort();
    if (index < 0 || index >= count || count > ShardPlacement.MAX_SHARDS) {
      throw new InvalidRequestException("There is no data shard " + index + " of " + count + ".");
    }
    return new ShardPlacement(count).share(index);
  }
}
