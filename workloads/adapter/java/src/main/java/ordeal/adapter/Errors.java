package ordeal.adapter;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Names the client's exceptions, and determines what each proves about a record. */
final class Errors {
    private Errors() {}

    /** Returns Kafka's name for the error, or UNKNOWN_SERVER_ERROR if it has none. */
    static String name(Throwable error) {
        return org.apache.kafka.common.protocol.Errors.forException(error).name();
    }

    /**
     * Names the error of a rejected offset commit. The client has special exceptions without a code for some of them.
     */
    static String commitName(Throwable error) {
        if (!(error instanceof CommitFailedException)) {
            return name(error);
        }
        // With the consumer protocol, only the message shows that the coordinator has rejected the commit.
        return text(error).contains("OffsetCommit failed with unknown member ID") ? "UNKNOWN_MEMBER_ID" : "_COMMIT_FAILED";
    }

    /** What may follow a failed call of a transactional producer. */
    static String next(String call, KafkaException error) {
        if (error instanceof ProducerFencedException || error instanceof InvalidProducerEpochException || error instanceof FencedInstanceIdException
            || error instanceof OutOfOrderSequenceException || error instanceof AuthorizationException
            || error instanceof AuthenticationException || error instanceof UnsupportedVersionException) {
            return "end";
        }
        boolean repeatable = call.equals("init") || call.equals("commit") || call.equals("abort");
        if (repeatable && (error instanceof TimeoutException || error instanceof InterruptException)) {
            return "again";
        }
        // After a failed commit or abort, the transaction cannot be aborted. After an earlier failure it can.
        return call.equals("send_offsets") || call.equals("commit") ? "abort" : "end";
    }

    static String text(Throwable error) {
        return error.getClass().getSimpleName() + ": " + error.getMessage();
    }

    /**
     * Returns true if send() failed before it put the record into the accumulator. Only these errors precede every
     * attempt: an expired batch may have been sent, and the client does not report that. Use it only for errors from
     * send() itself.
     */
    static boolean precedesEveryAttempt(Throwable error) {
        return error instanceof TimeoutException // no metadata, or no memory, within max.block.ms
            || error instanceof RecordTooLargeException
            || error instanceof SerializationException
            || error instanceof InvalidTopicException;
    }

    /** Names such an error. A client-side timeout differs from the broker's REQUEST_TIMED_OUT. */
    static String nameBeforeAnyAttempt(Throwable error) {
        return error instanceof TimeoutException ? "_NEVER_SENT" : name(error);
    }
}
