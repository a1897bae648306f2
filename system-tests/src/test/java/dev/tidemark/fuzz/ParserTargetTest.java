package dev.tidemark.fuzz;

import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The targets call parsers by reflection, so the compiler does not notice a changed signature. */
class ParserTargetTest {
  @ParameterizedTest
  @EnumSource(ParserTarget.class)
  void aTargetReachesItsParser(ParserTarget target) throws Exception {
    byte[] sample = target.samples().get(0);

    assertThatCode(() -> target.acceptOrReject(sample)).doesNotThrowAnyException();
  }
}
