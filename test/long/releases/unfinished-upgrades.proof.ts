/** A proof runs alone, so no other test has the recordings' ports. */
import { test } from 'vitest';
import { UNFINISHED_UPGRADES } from '../../always/releases/recordings.ts';
import { expectBackupRestored, expectDataOpens } from '../../always/releases/whole-checks.ts';

test.each(UNFINISHED_UPGRADES)('the data of $name opens whole, and its cluster goes on', expectDataOpens);
test.each(UNFINISHED_UPGRADES)('a backup of $name is restored whole', expectBackupRestored);
