package seriatim.client.admin;

import seriatim.client.ErrorCode;
import seriatim.client.SeriatimException;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;

/**
 * The state of one group in a list. An unreadable state fails only in {@link #state}, so the list
 * can go on.
 *
 * @param <S> the type of the state
 */
public final class StateEntry<S> {
  private final ListedState listed;
  private final Deserializer<S> deserializer;

  StateEntry(ListedState listed, Deserializer<S> deserializer) {
    this.listed = listed;
    this.deserializer = deserializer;
  }

  /** Returns the group. */
  public String group() {
    return listed.group();
  }

  /**
   * Deserializes the state.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_MESSAGE} if the deserializer fails, or
   *     with {@link ErrorCode#RECORDS_DAMAGED}
   */
  public S state() {
    if (!listed.code().isEmpty()) {
      throw new SeriatimException(
          ErrorCode.of(listed.code()), "the state of " + group() + " can't be read");
    }
    return Values.decode(deserializer, listed.state());
  }

  @Override
  public String toString() {
    return "StateEntry[group=" + group() + "]";
  }
}
