package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * The state of tiered storage in the metadata: each partition's {@link TierMark}, and the token by
 * which the cluster owns its bucket.
 *
 * <p>They are {@link HiddenConfigs}. So a new mark reconfigures no replica, and a deleted topic's
 * marks stay until its objects are gone.
 */
public final class TierMarks {
  private static final String TOPIC_PREFIX = "tier ";
  private static final HiddenConfigs BUCKET = new HiddenConfigs("bucket");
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
    String text = marksOf(topicId).valuesIn(image).get(Integer.toString(partition));
    return text == null ? TierMark.NONE : TierMark.parse(text);
  }

  /** A topic's marks by partition. */
  public static SortedMap<Integer, TierMark> of(MetadataImage image, Uuid topicId) {
    SortedMap<Integer, TierMark> marks = new TreeMap<>();
    marksOf(topicId)
        .valuesIn(image)
        .forEach((key, text) -> marks.put(Integer.parseInt(key), TierMark.parse(text)));
    return marks;
  }

  /** The topics that have marks, even if they are deleted. */
  public static SortedSet<Uuid> topics(MetadataImage image) {
    SortedSet<Uuid> ids = new TreeSet<>();
    for (ConfigResource resource : image.configs().resourceData().keySet()) {
      if (HiddenConfigs.is(resource) && resource.name().startsWith(TOPIC_PREFIX)) {
        ids.add(Uuid.fromString(resource.name().substring(TOPIC_PREFIX.length())));
      }
    }
    return ids;
  }

  public static Owner owner(MetadataImage image) {
    Map<String, String> values = BUCKET.valuesIn(image);
    return new Owner(
        values.getOrDefault(TOKEN, ""),
        values.getOrDefault(LAST_CLAIM, ""),
        values.getOrDefault(CLAIM_FAILURE, ""));
  }

  /** The record that sets a mark, or removes it for null. */
  public static ApiMessageAndVersion record(Uuid topicId, int partition, @Nullable TierMark mark) {
    return marksOf(topicId).set(Integer.toString(partition), mark == null ? null : mark.text());
  }

  public static List<ApiMessageAndVersion> records(Owner owner) {
    return List.of(
        BUCKET.set(TOKEN, owner.token),
        BUCKET.set(LAST_CLAIM, owner.lastClaim),
        BUCKET.set(CLAIM_FAILURE, owner.claimFailure));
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

  private static HiddenConfigs marksOf(Uuid topicId) {
    return new HiddenConfigs(TOPIC_PREFIX + topicId);
  }
}
