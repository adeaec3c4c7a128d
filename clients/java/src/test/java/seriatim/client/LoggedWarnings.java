package seriatim.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Collects the client's warnings until it is closed. */
public final class LoggedWarnings implements AutoCloseable {
  private final Logger logger = Logger.getLogger("seriatim.client");
  private final List<String> texts = new CopyOnWriteArrayList<>();

  /** Begins to collect. */
  public LoggedWarnings() {
    logger.setFilter(entry -> entry.getLevel() != Level.WARNING || texts.add(entry.getMessage()));
  }

  /** Returns all warnings so far. */
  public List<String> texts() {
    return List.copyOf(texts);
  }

  /** Returns the warnings that contain a text. */
  public List<String> with(String part) {
    return texts.stream().filter(text -> text.contains(part)).toList();
  }

  @Override
  public void close() {
    logger.setFilter(null);
  }
}
