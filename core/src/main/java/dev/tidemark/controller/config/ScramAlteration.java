package dev.tidemark.controller.config;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ScramRecords;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.metadata.RemoveUserScramCredentialRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Decides AlterUserScramCredentials (KIP-554). As in Kafka, a request has one change per user. */
public final class ScramAlteration {
  private final Map<String, ApiMessageAndVersion> records = new LinkedHashMap<>();
  private final Map<String, AlterUserScramCredentialsResult> results = new LinkedHashMap<>();

  private ScramAlteration() {}

  public static Decision<AlterUserScramCredentialsResponseData> decide(
      MetadataImage image, AlterUserScramCredentialsRequestData request) {
    ScramAlteration all = new ScramAlteration();
    request.deletions().forEach(one -> all.add(one.name(), () -> deletion(image, one)));
    request.upsertions().forEach(one -> all.add(one.name(), () -> upsertion(one)));
    return new Decision<>(
        List.copyOf(all.records.values()),
        new AlterUserScramCredentialsResponseData()
            .setResults(new ArrayList<>(all.results.values())));
  }

  private void add(String user, Supplier<ApiMessageAndVersion> change) {
    AlterUserScramCredentialsResult result =
        results.computeIfAbsent(
            user, _ -> new AlterUserScramCredentialsResult().setUser(user).setErrorMessage(null));
    if (result.errorCode() != Errors.NONE.code()) {
      return;
    }
    try {
      if (records.remove(user) != null) {
        throw new RejectedException(
            Errors.DUPLICATE_RESOURCE, "A request can change only one credential of a user");
      }
      records.put(user, change.get());
    } catch (RejectedException e) {
      result.setErrorCode(e.error().code()).setErrorMessage(e.message());
    }
  }

  private static ApiMessageAndVersion deletion(MetadataImage image, ScramCredentialDeletion one) {
    String name = ScramRecords.mechanism(one.name(), one.mechanism()).mechanismName();
    var users = image.scram().mechanisms().get(ScramMechanism.fromType(one.mechanism()));
    if (users == null || !users.containsKey(one.name())) {
      throw new RejectedException(
          Errors.RESOURCE_NOT_FOUND, "The user has no " + name + " credential");
    }
    return new ApiMessageAndVersion(
        new RemoveUserScramCredentialRecord().setName(one.name()).setMechanism(one.mechanism()),
        (short) 0);
  }

  private static ApiMessageAndVersion upsertion(ScramCredentialUpsertion one) {
    return ScramRecords.upsertion(
        one.name(),
        ScramRecords.mechanism(one.name(), one.mechanism()),
        one.salt(),
        one.saltedPassword(),
        one.iterations());
  }
}
