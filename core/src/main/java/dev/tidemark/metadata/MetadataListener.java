package dev.tidemark.metadata;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/** Receives every change of cluster metadata, on the data shard, in log order. */
@FunctionalInterface
public interface MetadataListener {
  /** {@code newImage} is the result of applying the delta. Neither may be modified. */
  void onMetadataUpdate(MetadataDelta delta, MetadataImage newImage);
}
