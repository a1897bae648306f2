/**
 * Bugs that are planted in the shipped code one at a time, to check that the simulator's checkers
 * find them. They exist only in {@code resources/planted}, never in the product.
 */
package dev.tidemark.sim.planted;
