package dev.tidemark.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadLetterReadersTest {
  /** Each is {@code +user:topic}, or {@code -user:topic} to deny. A final dot makes a prefix. */
  private static AclsImage acls(String texts) {
    Map<Uuid, StandardAcl> all = new HashMap<>();
    for (String text : texts.split(" ", -1)) {
      String[] parts = text.substring(1).split(":", -1);
      all.put(
          new Uuid(1, all.size()),
          new StandardAcl(
              ResourceType.TOPIC,
              parts[1],
              parts[1].endsWith(".") ? PatternType.PREFIXED : PatternType.LITERAL,
              "User:" + parts[0],
              "*",
              AclOperation.READ,
              text.startsWith("+") ? AclPermissionType.ALLOW : AclPermissionType.DENY));
    }
    return new AclsImage(all);
  }

  @ParameterizedTest
  @CsvSource({
    "+ann:jobs +ann:dlq.jobs, false,",
    "+ann:jobs +bob:jobs +bob:dlq., false,",
    "+ann:jobs +root:dlq.jobs, false,",
    "+ann:jobs, false,",
    "+ann:jobs, true, User:*",
    "+ann:jobs +bob:dlq., false, User:bob",
    "+*:* -bob:jobs, false, User:bob"
  })
  void aQueueMustHaveNoReaderThatItsTopicLacks(String acls, boolean isOpen, String reader) {
    String problem =
        new DeadLetterReaders(true, isOpen, List.of("User:root"))
            .problemWith("dlq.jobs", "jobs", acls(acls));

    if (reader == null) {
      assertThat(problem).isNull();
    } else {
      assertThat(problem).contains("let " + reader + " read it, but not jobs");
    }
  }

  @Test
  void changedAclsApplyToTheNextLetter() {
    DeadLetterReaders readers = new DeadLetterReaders(true, false, List.of());

    assertThat(readers.problemWith("dlq.jobs", "jobs", acls("+ann:jobs"))).isNull();
    assertThat(readers.problemWith("dlq.jobs", "jobs", acls("+bob:dlq.jobs"))).isNotNull();
  }
}
