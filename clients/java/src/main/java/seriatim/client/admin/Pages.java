package seriatim.client.admin;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Turns a list that comes in pages into a stream, which asks for each page when it needs it. */
final class Pages<P, T> extends Spliterators.AbstractSpliterator<T> {
  private final Function<String, P> load;
  private final Function<P, List<T>> itemsOf;
  private final Function<P, String> cursorAfter;
  private Iterator<T> items = Collections.emptyIterator();
  private String cursor = "";
  private boolean hasMore = true;

  private Pages(
      Function<String, P> load, Function<P, List<T>> itemsOf, Function<P, String> cursorAfter) {
    super(Long.MAX_VALUE, ORDERED | NONNULL);
    this.load = load;
    this.itemsOf = itemsOf;
    this.cursorAfter = cursorAfter;
  }

  /** An empty cursor asks for the first page, and follows the last one. */
  static <P, T> Stream<T> stream(
      Function<String, P> load, Function<P, List<T>> itemsOf, Function<P, String> cursorAfter) {
    return StreamSupport.stream(new Pages<>(load, itemsOf, cursorAfter), false);
  }

  @Override
  public boolean tryAdvance(Consumer<? super T> action) {
    while (!items.hasNext() && hasMore) {
      P page = load.apply(cursor);
      items = itemsOf.apply(page).iterator();
      cursor = cursorAfter.apply(page);
      hasMore = !cursor.isEmpty();
    }
    if (!items.hasNext()) {
      return false;
    }
    action.accept(items.next());
    return true;
  }
}
