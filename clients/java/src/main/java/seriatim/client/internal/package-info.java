/**
 * Connects the library's packages. These types are no part of the API, and can change at any time.
 */
package seriatim.client.internal;
