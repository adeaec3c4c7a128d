/** The client of the message broker Seriatim. Begin with {@link seriatim.client.SeriatimClient}. */
package seriatim.client;
