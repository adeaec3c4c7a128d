package seriatim.client;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** An HTTP/2 server on loopback that knows nothing of gRPC. */
final class ProxyWithoutRoute implements AutoCloseable {
  private static final int PREFACE_BYTES = 24;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_OF_STREAM_AND_HEADERS = 5;

  /** The entry of HPACK's static table for the status 404. */
  private static final byte NOT_FOUND = (byte) 0x8d;

  private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));

  ProxyWithoutRoute() throws IOException {}

  String endpoint() {
    return "127.0.0.1:" + server.getLocalPort();
  }

  /** Answers the first request, and waits until the client leaves. */
  void answerNotFound() throws IOException {
    try (Socket socket = server.accept()) {
      var in = new DataInputStream(socket.getInputStream());
      var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
      writeFrame(out, SETTINGS, 0, 0);
      in.skipNBytes(PREFACE_BYTES);
      int type;
      int stream;
      do {
        int lengthAndType = in.readInt();
        type = lengthAndType & 0xff;
        in.skipNBytes(1);
        stream = in.readInt();
        in.skipNBytes(lengthAndType >>> 8);
      } while (type != HEADERS);
      writeFrame(out, HEADERS, END_OF_STREAM_AND_HEADERS, stream, NOT_FOUND);
      in.readAllBytes();
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }

  private static void writeFrame(
      DataOutputStream out, int type, int flags, int stream, byte... payload) throws IOException {
    out.writeInt(payload.length << 8 | type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
    out.flush();
  }
}
