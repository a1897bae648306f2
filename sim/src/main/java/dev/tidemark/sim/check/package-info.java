/**
 * The checkers of a run, which compare the clients' histories and the replicas' state with a model.
 */
@NullMarked
package dev.tidemark.sim.check;

import org.jspecify.annotations.NullMarked;
