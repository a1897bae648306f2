package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.snapshot.SnapshotWriter;
import org.junit.jupiter.api.Test;

class ImageSnapshotTest {
  @Test
  void configsAndCredentialsAreWrittenInOneOrderAndOtherRecordsKeepTheirs() {
    var topic = new TopicRecord().setName("t");
    var a = new ConfigRecord().setResourceType((byte) 2).setResourceName("a").setName("k");
    var b = a.duplicate().setResourceName("b");
    var ids = new ProducerIdsRecord();
    var sha256 = new UserScramCredentialRecord().setName("u").setMechanism((byte) 1);
    var sha512 = sha256.duplicate().setMechanism((byte) 2);

    assertThat(written(topic, b, a, ids, sha512, sha256))
        .containsExactly(topic, a, b, ids, sha256, sha512);
  }

  @SuppressWarnings("unchecked") // the proxy implements a generic interface
  private List<ApiMessage> written(ApiMessage... records) {
    List<ApiMessage> written = new ArrayList<>();
    Object writer =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SnapshotWriter.class},
            (proxy, method, args) -> {
              if (method.getName().equals("append")) {
                ((List<ApiMessageAndVersion>) args[0]).forEach(one -> written.add(one.message()));
              }
              return method.getReturnType() == long.class ? 0L : null;
            });
    ImageSnapshot snapshot = new ImageSnapshot((SnapshotWriter<ApiMessageAndVersion>) writer);
    for (ApiMessage record : records) {
      snapshot.write(new ApiMessageAndVersion(record, (short) 0));
    }
    snapshot.close(true);
    return written;
  }
}
