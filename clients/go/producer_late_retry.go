package seriatim

// This file is for clusters below feature level 9. Later nodes judge a late retry by its age.

import (
	"context"
	"slices"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// In a topic that is near its limit of groups, an idle group can end after this time.
const groupIdleMillisecondsMin = 600_000

// disarmLateRuns lets a late retry only ask for its receipt: an ended group would store it again.
func (r *request) disarmLateRuns(ctx context.Context, broker pb.BrokerClient) error {
	atRisk := func(run sentRun) bool { return run.sequence == 1 && run.unknown }
	if !slices.ContainsFunc(r.runs, atRisk) {
		return nil
	}
	list, err := broker.ListTopics(ctx, &pb.ListTopicsRequest{})
	if err != nil {
		return asError(err).with(NotApplied)
	}
	at := slices.IndexFunc(list.Topics, func(topic *pb.TopicInfo) bool { return topic.Name == r.topic })
	for i, run := range r.runs {
		r.runs[i].onlyAsks = atRisk(run) && (at < 0 || groupMayHaveEnded(list.Topics[at], run))
	}
	return nil
}

// groupMayHaveEnded uses half of the group's shortest life. The other half is for the retry's way
// to the broker, and for clocks that differ.
func groupMayHaveEnded(topic *pb.TopicInfo, run sentRun) bool {
	life := min(groupIdleMillisecondsMin, topic.GroupTtlMs)
	storesMessages := run.head.timers == nil || !run.head.timers[0].TimersOnly
	if storesMessages && topic.RetentionBytes == 0 {
		if topic.RetentionMs == 0 {
			return false
		}
		life = max(life, topic.RetentionMs)
	}
	return uint64(time.Since(run.began).Milliseconds()) >= life/2
}
