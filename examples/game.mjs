/**
 * Game state: each game of noughts and crosses is a message group, and its board is the group's
 * state. A referee applies each move in a step, and emits the result when the game is over. Many
 * games are played at once. See docs/build/steps.md.
 *
 *   npm start -- --no-demo     (in another terminal)
 *   node examples/game.mjs
 */
import { Cluster } from 'seriatim';
import { z } from 'zod';

const endpoints = (process.env['SERIATIM_ENDPOINTS'] ?? '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103').split(
  ',',
);
const games = 100;
const lines = ['012', '345', '678', '036', '147', '258', '048', '246'];

const Move = z.object({ player: z.enum(['X', 'O']), cell: z.number() });
const Board = z.string().length(9);
const emptyBoard = '.........';

/** @param {string} board */
const freeCells = (board) => [...board].flatMap((mark, cell) => (mark === '.' ? [cell] : []));
/** @param {string} board */
const nextPlayer = (board) => (freeCells(board).length % 2 === 1 ? 'X' : 'O');
/** @param {string} board @param {number} cell */
const play = (board, cell) => board.slice(0, cell) + nextPlayer(board) + board.slice(cell + 1);

/** The winner, or null while the game goes on. @param {string} board */
function winnerOf(board) {
  for (const player of 'XO')
    if (lines.some((line) => [...line].every((cell) => board[Number(cell)] === player))) return player;
  return board.includes('.') ? null : 'nobody';
}

const cluster = new Cluster({ endpoints });
const moves = cluster.topic(`games-${Date.now()}`, { schema: Move });
const results = cluster.topic(`${moves.name}-results`, { schema: z.string() });
await moves.create({ partitions: 8, replicas: 3 });
await results.create({ partitions: 1, replicas: 3 });
await moves.createSubscription('referee', { steps: true, emitsTo: [results.name] });

const referee = moves.consumer({ subscription: 'referee', state: Board });
void referee.run(({ group, value: { player, cell } }, step) => {
  const before = step.state ?? emptyBoard;
  if (winnerOf(before) !== null || player !== nextPlayer(before) || before[cell] !== '.')
    return step.emit(results, { group, value: 'foul' });
  const board = play(before, cell);
  step.set(board);
  const winner = winnerOf(board);
  if (winner !== null) step.emit(results, { group, value: winner });
});

const producer = moves.producer();
/** Two players take turns. Each waits until the other's move is stored. @param {string} group */
async function playGame(group) {
  let board = emptyBoard;
  while (winnerOf(board) === null) {
    const free = freeCells(board);
    const cell = free[Math.floor(Math.random() * free.length)] ?? 0;
    await producer.send({ group, value: { player: nextPlayer(board), cell } });
    board = play(board, cell);
  }
  return { group, board };
}
const played = await Promise.all(Array.from({ length: games }, (_, game) => playGame(`game-${game}`)));
await producer.close();

/** @type {string[]} */
const announced = [];
for await (const { value } of results.read()) if (announced.push(value) === games) break;
let same = 0;
for (const { group, board } of played) if ((await moves.state('referee', group)) === board) same++;
await referee.close();
cluster.close();

const count = (/** @type {string} */ result) => announced.filter((one) => one === result).length;
console.log(`${games} games: X won ${count('X')}, O won ${count('O')}`);
console.log(`${same} of ${games} boards are the players' own, ${count('foul')} moves out of order`);
if (count('foul') > 0 || same !== games) process.exitCode = 1;
