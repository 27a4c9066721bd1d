// The load generator for etcd's own client library. It follows the orders of target.ts, as load-child.ts does.
// Arguments: the leader's address, the number of connections, the bytes of a value.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type order struct {
	Kind                string
	InFlight            int
	WarmUpMs, MeasureMs float64
}

const (
	warming = iota
	measuring
	ended
)

var keys atomic.Int64

func main() {
	connections, err := strconv.Atoi(os.Args[2])
	check(err)
	valueBytes, err := strconv.Atoi(os.Args[3])
	check(err)
	clients := make([]*clientv3.Client, connections)
	for at := range clients {
		clients[at], err = clientv3.New(clientv3.Config{Endpoints: []string{os.Args[1]}})
		check(err)
	}
	orders := json.NewDecoder(os.Stdin)
	for next := (order{}); orders.Decode(&next) == nil; {
		if next.Kind == "open" {
			answer(map[string]any{"kind": "opened"})
		} else {
			measure(clients, strings.Repeat("x", valueBytes), next)
		}
	}
}

func measure(clients []*clientv3.Client, value string, plan order) {
	var phase atomic.Int32
	var slots sync.WaitGroup
	samples := make([][]float64, plan.InFlight)
	for slot := range samples {
		slots.Add(1)
		go func(slot int) {
			defer slots.Done()
			for phase.Load() != ended {
				sent := time.Now()
				_, err := clients[slot%len(clients)].Put(context.Background(), fmt.Sprintf("go%016d", keys.Add(1)), value)
				check(err)
				if phase.Load() == measuring {
					samples[slot] = append(samples[slot], msSince(sent))
				}
			}
		}(slot)
	}
	time.Sleep(time.Duration(plan.WarmUpMs * 1e6))
	cpuBeforeMs, begun := cpuMs(), time.Now()
	phase.Store(measuring)
	answer(map[string]any{"kind": "begun"})
	time.Sleep(time.Duration(plan.MeasureMs * 1e6))
	phase.Store(ended)
	result := map[string]any{"kind": "measured", "elapsedMs": msSince(begun), "cpuMs": cpuMs() - cpuBeforeMs}
	slots.Wait()
	var all []float64
	for _, some := range samples {
		all = append(all, some...)
	}
	sort.Float64s(all)
	result["done"] = len(all)
	for name, share := range map[string]float64{"p50Ms": 0.5, "p99Ms": 0.99, "largestMs": 1} {
		result[name] = 0
		if len(all) > 0 {
			result[name] = all[int(math.Ceil(share*float64(len(all))))-1]
		}
	}
	answer(result)
}

func msSince(start time.Time) float64 {
	return float64(time.Since(start)) / 1e6
}

func cpuMs() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
}

func answer(message map[string]any) {
	check(json.NewEncoder(os.Stdout).Encode(message))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
