/** Serializers and deserializers for messages, states and replies. */
package seriatim.client.serde;
