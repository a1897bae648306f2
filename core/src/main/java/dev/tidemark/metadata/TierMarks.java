package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * The state of tiered storage in the metadata: each partition's {@link TierMark}, and the token by
 * which the cluster owns its bucket.
 *
 * <p>They are config records of a resource type that no API reads or writes. So no client sees or
 * overwrites them, a new mark reconfigures no replica, and a deleted topic's marks stay until its
 * objects are gone.
 */
public final class TierMarks {
  private static final ConfigResource.Type TYPE = ConfigResource.Type.UNKNOWN;
  private static final String TOPIC_PREFIX = "tier ";
  private static final ConfigResource BUCKET = new ConfigResource(TYPE, "bucket");
  private static final String TOKEN = "token";
  private static final String LAST_CLAIM = "claim";
  private static final String CLAIM_FAILURE = "claim.failure";

  /**
   * The cluster's side of the bucket's ownership. Each value may be empty.
   *
   * @param lastClaim the last value of {@link RemoteKeys#CLAIM} that was handled
   */
  public record Owner(String token, String lastClaim, String claimFailure) {}

  private TierMarks() {}

  public static TierMark of(MetadataImage image, Uuid topicId, int partition) {
    String text = valuesOf(image, resourceOf(topicId)).get(Integer.toString(partition));
    return text == null ? TierMark.NONE : TierMark.parse(text);
  }

  /** A topic's marks by partition. */
  public static SortedMap<Integer, TierMark> of(MetadataImage image, Uuid topicId) {
    SortedMap<Integer, TierMark> marks = new TreeMap<>();
    valuesOf(image, resourceOf(topicId))
        .forEach((key, text) -> marks.put(Integer.parseInt(key), TierMark.parse(text)));
    return marks;
  }

  /** The topics that have marks, even if they are deleted. */
  public static SortedSet<Uuid> topics(MetadataImage image) {
    SortedSet<Uuid> ids = new TreeSet<>();
    for (ConfigResource resource : image.configs().resourceData().keySet()) {
      if (isInternal(resource) && resource.name().startsWith(TOPIC_PREFIX)) {
        ids.add(Uuid.fromString(resource.name().substring(TOPIC_PREFIX.length())));
      }
    }
    return ids;
  }

  public static Owner owner(MetadataImage image) {
    Map<String, String> values = valuesOf(image, BUCKET);
    return new Owner(
        values.getOrDefault(TOKEN, ""),
        values.getOrDefault(LAST_CLAIM, ""),
        values.getOrDefault(CLAIM_FAILURE, ""));
  }

  /** The record that sets a mark, or removes it for null. */
  public static ApiMessageAndVersion record(Uuid topicId, int partition, @Nullable TierMark mark) {
    return record(
        resourceOf(topicId), Integer.toString(partition), mark == null ? null : mark.text());
  }

  public static List<ApiMessageAndVersion> records(Owner owner) {
    return List.of(
        record(BUCKET, TOKEN, owner.token),
        record(BUCKET, LAST_CLAIM, owner.lastClaim),
        record(BUCKET, CLAIM_FAILURE, owner.claimFailure));
  }

  /**
   * The records by which a copy of a cluster gives up the bucket. A claim that the original had not
   * handled yet is not the copy's to handle.
   */
  public static List<ApiMessageAndVersion> disown(MetadataImage image) {
    Owner disowned = disowned(image);
    return disowned.equals(owner(image)) ? List.of() : records(disowned);
  }

  public static Owner disowned(MetadataImage image) {
    Owner owner = owner(image);
    String claim = RemoteKeys.claim(image);
    return new Owner(
        "",
        claim,
        claim.equals(owner.lastClaim)
            ? owner.claimFailure
            : "A restored node has started since the claim was made. Claim again.");
  }

  /** Whether a record or resource is one of these, rather than a user's config. */
  public static boolean isInternal(ConfigResource resource) {
    return resource.type() == TYPE;
  }

  public static boolean isInternal(ConfigRecord record) {
    return record.resourceType() == TYPE.id();
  }

  /** Whether the delta changes a user's config. Marks can change many times a second. */
  public static boolean changesOtherConfigs(MetadataDelta delta) {
    return delta.configsDelta() != null
        && !delta.configsDelta().changes().keySet().stream().allMatch(TierMarks::isInternal);
  }

  private static ConfigResource resourceOf(Uuid topicId) {
    return new ConfigResource(TYPE, TOPIC_PREFIX + topicId);
  }

  private static Map<String, String> valuesOf(MetadataImage image, ConfigResource resource) {
    ConfigurationImage values = image.configs().resourceData().get(resource);
    return values == null ? Map.of() : values.data();
  }

  private static ApiMessageAndVersion record(
      ConfigResource resource, String key, @Nullable String value) {
    ConfigRecord record =
        new ConfigRecord()
            .setResourceType(TYPE.id())
            .setResourceName(resource.name())
            .setName(key)
            .setValue(value == null || value.isEmpty() ? null : value);
    return new ApiMessageAndVersion(record, (short) 0);
  }
}
