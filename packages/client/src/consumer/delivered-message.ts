export { DeliveredMessage } from './delivery.ts';
