package dev.tidemark.server.link;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicPatternTest {
  @ParameterizedTest
  @CsvSource({
    ".*, __a, false",
    ".*|__a.*, __ab, true",
    ".*|__a.*, __b, false",
    "(x|y)|__(a|b), __b, true",
    "x(y|__a|z)|.*, __a, false",
    "[|]|__a, __a, true",
    "__.*, __consumer_offsets, false",
    ".*, _schemas, true"
  })
  void aReservedNameNeedsAnAlternativeOfItsOwn(String regex, String topic, boolean isSelected) {
    assertThat(TopicPattern.compile(regex).test(topic)).isEqualTo(isSelected);
  }
}
