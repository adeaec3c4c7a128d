/**
 * The calls for topics, subscriptions, groups, states, timers and the cluster; see {@link
 * seriatim.client.admin.Admin}.
 */
package seriatim.client.admin;
