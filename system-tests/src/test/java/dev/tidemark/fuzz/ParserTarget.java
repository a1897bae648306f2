package dev.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.Token;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRules;
import dev.tidemark.protocol.batch.BatchValidator;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.sim.scenario.InvalidScenarioException;
import dev.tidemark.sim.scenario.Scenario;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Jazzer's targets: each parser either accepts its input or rejects it in its documented way. */
public enum ParserTarget {
  REQUEST(InvalidRequestException.class, UnsupportedVersionException.class) {
    @Override
    void parse(byte[] input) {
      ByteBuffer frame = ByteBuffer.wrap(input);
      var _ =
          LargeRequests.isLarge(frame) ? LargeRequests.read(frame) : ReceivedRequest.parse(frame);
    }

    @Override
    List<byte[]> samples() {
      return Stream.concat(
              FrameCorpus.ofAllVersions().stream(),
              SampleRequests.ofAllVersions("t", new Uuid(1, 1)).stream())
          .map(frame -> Arrays.copyOfRange(frame, Integer.BYTES, frame.length))
          .toList();
    }
  },

  /** A batch that passes must also be readable by Kafka's consumer. */
  BATCH {
    @Override
    void parse(byte[] input) {
      ByteBuffer batch = ByteBuffer.wrap(input.clone());
      if (input.length >= BatchHeader.SIZE) {
        CRC32C crc = new CRC32C();
        crc.update(input, BatchHeader.CRC_COVERS_FROM, input.length - BatchHeader.CRC_COVERS_FROM);
        batch.putInt(Long.BYTES, input.length - Long.BYTES - Integer.BYTES);
        batch.putInt(BatchHeader.CRC_COVERS_FROM - Integer.BYTES, (int) crc.getValue());
      }
      BatchRules rules =
          new BatchRules(
              "t-0", false, 1 << 20, false, Long.MAX_VALUE, Long.MAX_VALUE, -1, -1, 9, 3);
      if (new BatchValidator().check(batch, rules, 1, DecompressionBudget.of(1 << 20)) == null) {
        MemoryRecords.readableRecords(batch).records().forEach(record -> record.ensureValid());
      }
    }

    @Override
    List<byte[]> samples() {
      SimpleRecord record = new SimpleRecord(1, new byte[] {1}, new byte[40]);
      return Arrays.stream(CompressionType.values())
          .map(type ->
              MemoryRecords.withRecords(Compression.of(type).build(), record, record).buffer())
          .map(Utils::toArray)
          .toList();
    }
  },

  /** Tidemark's own calls in tagged fields of DescribeLogDirs. */
  TAGGED_FIELDS {
    @Override
    void parse(byte[] input) throws Throwable {
      DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
      request
          .topics()
          .add(
              new DescribeLogDirsRequestData.DescribableLogDirTopic()
                  .setTopic("t")
                  .setPartitions(List.of(0)));
      for (int tag = 10_070; tag <= 10_072; tag++) {
        request.unknownTaggedFields().add(new RawTaggedField(tag, input));
      }
      call("monitor.SnapshotField", "queryIn", request);
      call("repair.scrub.CheckField", "queryIn", request);
      call("repair.compare.CompareField", "callsIn", request);
    }
  },

  /** Text files in a partition's directory. */
  LOG_FILES(IOException.class) {
    @Override
    void parse(byte[] input) throws Throwable {
      call("log.epoch.LeaderEpochs", "parse", (Object) input);
      call("replica.losttail.LostTailList", "parse", input, "lost-tails");
    }

    @Override
    List<byte[]> samples() {
      return texts("0\n2\n0 0\n3 7\n", "1\n1\n" + "1 ".repeat(14) + "file\n");
    }
  },

  HTTP_BODY(HttpException.class) {
    @Override
    void parse(byte[] input) throws Throwable {
      call("server.records.ProduceBody", "parse", input, 1L, null, null);
    }

    @Override
    List<byte[]> samples() {
      return texts(
          "{\"records\":[{\"keyBase64\":\"AA==\",\"value\":\"v\",\"timestamp\":1,\"headers\":[{\"key\":\"k\",\"value\":null}]}]}");
    }
  },

  TOKEN(IllegalArgumentException.class) {
    @Override
    void parse(byte[] input) {
      Token token = Token.parse(new String(input, UTF_8));
      assertThat(Token.parse(token.toString())).isEqualTo(token);
    }

    @Override
    List<byte[]> samples() {
      return texts(new Token(new Uuid(1, 2), 3, 4, 5).toString());
    }
  },

  /** The values of configs that have a syntax of their own, one per line. */
  CONFIG(InvalidConfigException.class) {
    @Override
    void parse(byte[] input) {
      List<String> keys =
          List.of(
              "listeners",
              "advertised.listeners",
              "listener.security.protocol.map",
              "controller.quorum.voters",
              "tidemark.http.listener");
      String[] values = new String(input, UTF_8).split("\n", keys.size());
      Map<String, String> config =
          new HashMap<>(
              Map.of(
                  "node.id",
                  "1",
                  "process.roles",
                  "broker,controller",
                  "controller.listener.names",
                  "C"));
      for (int i = 0; i < values.length; i++) {
        config.put(keys.get(i), values[i]);
      }
      var _ = BrokerConfig.parse(config);
    }

    @Override
    List<byte[]> samples() {
      return texts(
          "A://:1,C://[::1]:2\nA://localhost:1\nA:PLAINTEXT,C:PLAINTEXT\n1@localhost:2\nlocalhost:3");
    }
  },

  SCENARIO(InvalidScenarioException.class) {
    @Override
    void parse(byte[] input) {
      var _ = Scenario.parse("story.md", new String(input, UTF_8));
    }

    @Override
    List<byte[]> samples() throws IOException {
      List<byte[]> stories = new ArrayList<>();
      try (var files = Files.newDirectoryStream(Path.of("../scenarios"), "*.md")) {
        for (Path file : files) {
          stories.add(Files.readAllBytes(file));
        }
      }
      return stories;
    }
  };

  private static ParserTarget chosen;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<Class<?>> rejections;

  ParserTarget(Class<?>... rejections) {
    this.rejections = List.of(rejections);
  }

  abstract void parse(byte[] input) throws Throwable;

  /** Valid inputs to start from. */
  List<byte[]> samples() throws IOException {
    return List.of(new byte[64]);
  }

  public static void fuzzerInitialize(String[] args) {
    chosen = valueOf(args[0]);
  }

  public static void fuzzerTestOneInput(byte[] input) throws Throwable {
    chosen.acceptOrReject(input);
  }

  void acceptOrReject(byte[] input) throws Throwable {
    try {
      parse(input);
    } catch (Exception e) {
      if (rejections.stream().noneMatch(type -> type.isInstance(e))) {
        throw e;
      }
    }
  }

  private static List<byte[]> texts(String... texts) {
    return Arrays.stream(texts).map(text -> text.getBytes(UTF_8)).toList();
  }

  /** Most parsers are private to their package. */
  private static void call(String type, String name, Object... arguments) throws Throwable {
    Method method =
        Arrays.stream(Class.forName("dev.tidemark." + type).getDeclaredMethods())
            .filter(
                one -> one.getName().equals(name) && one.getParameterCount() == arguments.length)
            .findAny()
            .orElseThrow();
    method.setAccessible(true);
    try {
      method.invoke(null, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
