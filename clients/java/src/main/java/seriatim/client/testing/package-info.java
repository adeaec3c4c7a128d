/** A real broker for the tests of your application, with a clock that a test can advance. */
package seriatim.client.testing;
