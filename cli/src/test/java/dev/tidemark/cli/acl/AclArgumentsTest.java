package dev.tidemark.cli.acl;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.ExitCodes;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An ACL that could never match is rejected before any request is sent. */
class AclArgumentsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--principal alice --topic t --producer | User:alice",
        "--principal User:a --producer | a resource is missing: give --topic",
        "--principal User:a --topic t | an operation is missing: give --operation",
        "--principal User:a --group g --consumer | need --topic",
        "--principal User:a --topic t --group g --producer | no operation is given for the group",
        "--principal User:a --group g --operation write | use all, read, delete",
        "--principal User:a --topic orders-* --producer | --prefixed",
        "--principal User:a --topic * --prefixed --producer | taken literally",
        "--principal User:a --topic t --producer --host localhost | host names never match"
      })
  void anInvalidArgumentNamesItsRemedy(String options, String remedy) {
    CommandUnderTest.against("127.0.0.1:1", "", "acl add " + options)
        .requireRejected(ExitCodes.USAGE, remedy);
  }
}
