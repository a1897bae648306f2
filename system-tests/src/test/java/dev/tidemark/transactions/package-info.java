/** Transactional applications on real processes. */
package dev.tidemark.transactions;
