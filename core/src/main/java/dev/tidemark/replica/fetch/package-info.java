/** The follower's and the leader's side of replica fetch sessions. */
@NullMarked
package dev.tidemark.replica.fetch;

import org.jspecify.annotations.NullMarked;
