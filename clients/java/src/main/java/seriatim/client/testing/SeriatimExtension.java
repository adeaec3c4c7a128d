package seriatim.client.testing;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import seriatim.client.SeriatimClient;

/**
 * Gives a JUnit 5 test a {@link TestBroker} or its {@link SeriatimClient} as a parameter. Each test
 * gets a new broker, which it shares with its {@code BeforeEach} methods. A broker that a {@code
 * BeforeAll} method or a constructor asks for serves the whole class.
 *
 * <pre>
 * &#64;ExtendWith(SeriatimExtension.class)
 * class BillingTest {
 *   &#64;Test
 *   void bills(TestBroker broker) {
 *     broker.client().admin().createTopic("orders");
 *   }
 * }
 * </pre>
 */
public final class SeriatimExtension
    implements ParameterResolver, AfterEachCallback, AfterAllCallback {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SeriatimExtension.class);

  /** JUnit calls this constructor. */
  public SeriatimExtension() {}

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == TestBroker.class || type == SeriatimClient.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TestBroker broker =
        context
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(TestBroker.class, key -> TestBroker.start(), TestBroker.class);
    return parameter.getParameter().getType() == TestBroker.class ? broker : broker.client();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    closeBrokerOf(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    closeBrokerOf(context);
  }

  /** A store finds the values of its parents, but removes only its own. */
  private static void closeBrokerOf(ExtensionContext context) {
    TestBroker broker = context.getStore(NAMESPACE).remove(TestBroker.class, TestBroker.class);
    if (broker != null) {
      broker.close();
    }
  }
}
