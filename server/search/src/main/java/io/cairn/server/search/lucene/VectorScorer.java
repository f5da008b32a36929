package io.cairn.server.search.lucene;

import io.cairn.server.search.schema.VectorMath;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.apache.lucene.codecs.hnsw.FlatVectorsScorer;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.util.VectorUtil;
import org.apache.lucene.util.hnsw.RandomAccessVectorValues;
import org.apache.lucene.util.hnsw.RandomVectorScorer;
import org.apache.lucene.util.hnsw.RandomVectorScorerSupplier;

/**
 * Compares the vectors of a graph with {@link VectorMath}. It also aborts the construction of a graph when the index
 * closes: Lucene aborts a merge only when it writes, which it does not do for minutes while it builds a graph.
 */
record VectorScorer(BooleanSupplier isClosing) implements FlatVectorsScorer {
    @Override
    public RandomVectorScorerSupplier getRandomVectorScorerSupplier(
            VectorSimilarityFunction function, RandomAccessVectorValues vectors) throws IOException {
        RandomAccessVectorValues.Floats floats = (RandomAccessVectorValues.Floats) vectors;
        return new Nodes(this, function, floats.copy(), floats.copy());
    }

    @Override
    public RandomVectorScorer getRandomVectorScorer(
            VectorSimilarityFunction function, RandomAccessVectorValues vectors, float[] target) {
        RandomAccessVectorValues.Floats floats = (RandomAccessVectorValues.Floats) vectors;
        return new RandomVectorScorer.AbstractRandomVectorScorer(vectors) {
            @Override
            public float score(int node) throws IOException {
                return similarity(function, target, floats.vectorValue(node));
            }
        };
    }

    @Override
    public RandomVectorScorer getRandomVectorScorer(
            VectorSimilarityFunction function, RandomAccessVectorValues vectors, byte[] target) {
        throw new UnsupportedOperationException("an index has no vectors of bytes");
    }

    /** Returns the same score as the function, which is higher for nearer vectors and never negative. An overflow gives 0 or the largest float. */
    private static float similarity(VectorSimilarityFunction function, float[] one, float[] other) {
        float score = switch (function) {
            case EUCLIDEAN -> 1 / (1 + VectorMath.squareDistance(one, other));
            case MAXIMUM_INNER_PRODUCT -> VectorUtil.scaleMaxInnerProductScore(VectorMath.dotProduct(one, other));
            default -> function.compare(one, other);
        };
        return Float.isFinite(score) ? score : Float.MAX_VALUE;
    }

    /** Compares nodes with each other. A reader returns each vector in the same array, so each side has its own. */
    private record Nodes(
            VectorScorer owner,
            VectorSimilarityFunction function,
            RandomAccessVectorValues.Floats targets,
            RandomAccessVectorValues.Floats candidates)
            implements RandomVectorScorerSupplier {
        @Override
        public RandomVectorScorer scorer(int target) throws IOException {
            if (owner.isClosing.getAsBoolean()) {
                throw new MergePolicy.MergeAbortedException("the index is closing");
            }
            // Several scorers are in use at once, so the target is read for each comparison.
            return new RandomVectorScorer.AbstractRandomVectorScorer(candidates) {
                @Override
                public float score(int node) throws IOException {
                    return similarity(function, targets.vectorValue(target), candidates.vectorValue(node));
                }
            };
        }

        @Override
        public RandomVectorScorerSupplier copy() throws IOException {
            return owner.getRandomVectorScorerSupplier(function, candidates);
        }
    }
}
