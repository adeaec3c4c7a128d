package seriatim.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The connections of a client for reads, replies and long lists. */
final class StreamLinks {
  final Connections connections;
  private final List<StreamLink> links = new ArrayList<>();
  private final AtomicInteger missedPings = new AtomicInteger();
  private int nextIndex;

  StreamLinks(Connections connections, int firstIndex) {
    this.connections = connections;
    this.nextIndex = firstIndex;
  }

  /** Returns a connection with space for one more stream. Release it at the stream's end. */
  synchronized StreamLink acquire() {
    links.removeIf(StreamLink::isRetired);
    for (StreamLink link : links) {
      if (link.acquire()) {
        return link;
      }
    }
    var added = new StreamLink(connections, connections.open(nextIndex), missedPings);
    nextIndex = added.link.index + 1;
    links.add(added);
    Checks.require(added.acquire(), ErrorCode.CLOSED, "the client is closed");
    return added;
  }
}
