package dev.tidemark.controller.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.metadata.RejectedException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.junit.jupiter.api.Test;

/** The work of DeleteAcls with many filters against many ACLs. */
class AclChangesTest {
  private static final int ACLS = 2_000;

  private final MetadataImage image = withAcls();

  /** One ACL per user, all on the same topic. */
  private static MetadataImage withAcls() {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    for (int i = 0; i < ACLS; i++) {
      var acl =
          new StandardAcl(
              ResourceType.TOPIC,
              "t",
              PatternType.LITERAL,
              "User:" + i,
              "*",
              AclOperation.READ,
              AclPermissionType.ALLOW);
      delta.replay(new StandardAclWithId(new Uuid(1, i), acl).toRecord());
    }
    return delta.apply(MetadataProvenance.EMPTY);
  }

  private static AclBindingFilter filter(String topic, String principal, String host) {
    return new AclBindingFilter(
        new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.ANY),
        new AccessControlEntryFilter(principal, host, AclOperation.ANY, AclPermissionType.ANY));
  }

  private int deleted(IntFunction<AclBindingFilter> filter) {
    return AclChanges.delete(image, IntStream.range(0, ACLS).mapToObj(filter).toList())
        .records()
        .size();
  }

  @Test
  void aFilterIsComparedOnlyWithTheAclsOfItsPrincipalOrResource() {
    assertThat(deleted(i -> filter("t", "User:" + i, null))).isEqualTo(ACLS);
    assertThat(deleted(i -> filter(null, "User:" + i, null))).isEqualTo(ACLS);
    assertThat(deleted(i -> filter("other" + i, null, null))).isZero();
  }

  @Test
  void tooManyBroadFiltersAreRejected() {
    assertThatThrownBy(() -> deleted(i -> filter(null, null, "host" + i)))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("comparisons");
  }
}
