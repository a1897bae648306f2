package dev.tidemark.protocol.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RegexLimitTest {
  private static final long SHARD_STACK_BYTES = 512 << 10;

  static Stream<String> harmful() {
    return Stream.of(
        "(?i)\u1c80",
        "(?i:\\x{1C88})",
        "(?si)\\Q\u1c84\\E",
        "(?i)[a-\\x{2000}]",
        "(?i)[]-\u2000]",
        "(?i)[[:alpha:]\\d\\pL\\x{0001c80}]",
        "a{0,1000}",
        "(".repeat(3_000) + ")".repeat(3_000),
        "((.?){1000}){50}",
        "((a{1000}){1000}){1000}",
        "(a{1000})(?i){1000}",
        "a?".repeat(3_000),
        "[" + "\\pL".repeat(5_000) + "]",
        "a".repeat(32_000));
  }

  @ParameterizedTest
  @MethodSource("harmful")
  void anExpressionThatWouldHangOrOverflowIsRejected(String regex) {
    assertThatThrownBy(() -> RegexLimit.check(regex)).isInstanceOf(InvalidRegularExpression.class);
  }

  static Stream<String> ordinary() {
    return Stream.of(
        "orders-.*",
        "(?i)Z\u00fcrich-[\u0430-\u044f]+\\p{Cyrillic}",
        "\u1c80",
        "[a-zA-Z0-9._-]{1,249}",
        "^(dev|prod)\\.[a-z]{1,64}\\.\\w{1,128}(-v\\d{1,3})?$",
        "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
        IntStream.range(0, 1_000)
            .mapToObj(i -> "team.topic-" + i)
            .collect(Collectors.joining("|")));
  }

  @ParameterizedTest
  @MethodSource("ordinary")
  void ordinaryExpressionsAreAccepted(String regex) {
    assertThat(RegexLimit.check(regex).stepsFor("x".repeat(249))).isPositive();
  }

  @Test
  void theLargestAcceptedExpressionOfEachShapeFitsTheStackOfAShard() throws Exception {
    List<IntFunction<String>> shapes =
        List.of(
            n -> "a{0," + n + "}",
            n -> "(a|){0," + n + "}",
            n -> "a?".repeat(n),
            n -> "()".repeat(n),
            n -> "\\b".repeat(n),
            n -> "(".repeat(n) + "a" + ")".repeat(n),
            n -> "(b|".repeat(n) + "a" + "x)*".repeat(n),
            n ->
                IntStream.range(0, n)
                    .mapToObj(i -> (char) (0x4e00 + i) + "x|")
                    .collect(Collectors.joining()));
    for (IntFunction<String> shape : shapes) {
      String regex = shape.apply(largestAccepted(shape));
      FutureTask<Boolean> matching = new FutureTask<>(() -> Pattern.matches(regex, "aaa#"));
      new Thread(null, matching, "shard", SHARD_STACK_BYTES).start();
      assertThat(matching.get()).isFalse();
    }
  }

  private static int largestAccepted(IntFunction<String> shape) {
    for (int n = 10; ; n += 10) {
      try {
        var _ = RegexLimit.check(shape.apply(n + 10));
      } catch (InvalidRegularExpression e) {
        return n;
      }
    }
  }

  @Test
  void theProductOfExpressionAndTextIsBounded() {
    RegexLimit limit = RegexLimit.check("(.*a){250}");
    assertThatThrownBy(() -> limit.stepsFor("a".repeat(32_000))).hasMessageContaining("10000000");
    assertThatThrownBy(() -> limit.checkTopics(Collections.nCopies(10_000, "a".repeat(249))))
        .hasMessageContaining("10000 topics");
  }
}
