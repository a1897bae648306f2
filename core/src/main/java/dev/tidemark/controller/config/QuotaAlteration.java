package dev.tidemark.controller.config;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.quota.QuotaType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.metadata.ClientQuotaRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** Decides AlterClientQuotas (KIP-546). A quota that brokers would not enforce is rejected. */
public final class QuotaAlteration {
  /** Kafka's limit for one request; the records form one batch. */
  private static final int MAX_RECORDS = 10_000;

  private QuotaAlteration() {}

  public static Decision<AlterClientQuotasResponseData> decide(
      MetadataImage image, AlterClientQuotasRequestData request) {
    Map<ClientQuotaEntity, List<EntryData>> byEntity = new LinkedHashMap<>();
    for (EntryData entry : request.entries()) {
      Map<String, @Nullable String> parts = new TreeMap<>();
      entry.entity().forEach(part -> parts.put(part.entityType(), part.entityName()));
      byEntity.computeIfAbsent(new ClientQuotaEntity(parts), key -> new ArrayList<>()).add(entry);
    }
    List<ApiMessageAndVersion> records = new ArrayList<>();
    AlterClientQuotasResponseData response = new AlterClientQuotasResponseData();
    byEntity.forEach((entity, entries) -> {
      AlterClientQuotasResponseData.EntryData result = resultFor(entity);
      response.entries().add(result);
      try {
        require(entries.size() == 1, "The entity appears more than once in the request");
        records.addAll(changes(image, entity, entries.get(0).ops()));
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
    });
    if (records.size() > MAX_RECORDS) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION, "A request can change at most " + MAX_RECORDS + " quotas");
    }
    return new Decision<>(request.validateOnly() ? List.of() : records, response);
  }

  private static AlterClientQuotasResponseData.EntryData resultFor(ClientQuotaEntity entity) {
    var result = new AlterClientQuotasResponseData.EntryData().setErrorMessage(null);
    entity
        .entries()
        .forEach((type, name) ->
            result
                .entity()
                .add(
                    new AlterClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(name)));
    return result;
  }

  private static List<ApiMessageAndVersion> changes(
      MetadataImage image, ClientQuotaEntity entity, List<OpData> ops) {
    require(!entity.entries().isEmpty(), "A quota needs a user, a client-id or both");
    entity
        .entries()
        .forEach((type, name) -> {
          require(
              type.equals(USER) || type.equals(CLIENT_ID),
              "Only quotas by user and client-id are supported; max.connections.per.ip limits an address");
          require(name == null || !name.isEmpty(), "The " + type + " must not be empty");
        });
    Map<String, Double> current =
        image.clientQuotas().entities().getOrDefault(entity, ClientQuotaImage.EMPTY).quotas();
    Set<String> keys = new HashSet<>();
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (OpData op : ops) {
      require(keys.add(op.key()), "A quota appears more than once for the entity");
      Double before = current.get(op.key());
      if (!op.remove()) {
        checkValue(op);
      }
      if (op.remove() ? before != null : before == null || before != op.value()) {
        ClientQuotaRecord record =
            new ClientQuotaRecord()
                .setEntity(ClientQuotaImage.entityToData(entity))
                .setKey(op.key())
                .setValue(op.remove() ? 0 : op.value())
                .setRemove(op.remove());
        records.add(new ApiMessageAndVersion(record, (short) 0));
      }
    }
    return records;
  }

  private static void checkValue(OpData op) {
    QuotaType type = QuotaType.ofKey(op.key());
    require(
        type != null,
        "The supported quotas are producer_byte_rate, consumer_byte_rate and request_percentage");
    require(
        Double.isFinite(op.value()) && op.value() > 0,
        op.key() + " must be greater than 0; remove the quota to lift it");
    require(
        type == QuotaType.REQUEST || (op.value() % 1 == 0 && op.value() <= 0x1p63),
        op.key() + " must be a whole number of bytes per second that fits 64 bits");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new RejectedException(Errors.INVALID_REQUEST, message);
    }
  }
}
