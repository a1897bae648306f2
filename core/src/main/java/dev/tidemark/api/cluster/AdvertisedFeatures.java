package dev.tidemark.api.cluster;

import dev.tidemark.metadata.ClusterFeatures;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.image.MetadataImage;

/**
 * The features for ApiVersions: those this broker supports, and those the cluster has finalized.
 */
public final class AdvertisedFeatures {
  private final Supplier<MetadataImage> metadata;

  public AdvertisedFeatures(Supplier<MetadataImage> metadata) {
    this.metadata = metadata;
  }

  /** Returns a response with only the features filled in. */
  public ApiVersionsResponseData newResponse() {
    ApiVersionsResponseData response = new ApiVersionsResponseData();
    ClusterFeatures.supported()
        .forEach((name, range) ->
            response
                .supportedFeatures()
                .add(
                    new SupportedFeatureKey()
                        .setName(name)
                        .setMinVersion(range.min())
                        .setMaxVersion(range.max())));
    MetadataImage image = metadata.get();
    ClusterFeatures.finalizedLevels(image)
        .forEach((name, level) ->
            response
                .finalizedFeatures()
                .add(
                    new FinalizedFeatureKey()
                        .setName(name)
                        .setMinVersionLevel(level)
                        .setMaxVersionLevel(level)));
    return response.setFinalizedFeaturesEpoch(image.highestOffsetAndEpoch().offset());
  }
}
